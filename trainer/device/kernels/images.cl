// Convolutions of images, by way of matrix products: package nn's file window.go says how. Images are
// batch × height × width × channels. The kernel's rows and columns are of so many pixels as size says.
#define WINDOW int fineH, int fineW, int fineC, int coarseH, int coarseW, int size, int stride, int pad

// unfold makes columns of images, from one on: a row for each coarse pixel, with the fine pixels below its kernel.
KERNEL LAUNCH(GROUP) void unfold(GLOBAL float *columns, GLOBAL const float *fine, int image, int n, WINDOW) {
	int i = INDEX, c = i % fineC, tap = i / fineC % (size * size), coarse = i / fineC / (size * size);
	if (i >= n) return;
	int x = coarse % coarseW * stride + tap % size - pad, y = coarse / coarseW % coarseH * stride + tap / size - pad;
	image += coarse / (coarseW * coarseH);
	columns[i] = x < 0 || x >= fineW || y < 0 || y >= fineH ? 0.0f : fine[(((long)image * fineH + y) * fineW + x) * fineC + c];
}

// fold adds up what the columns have for each fine pixel: the transpose of unfold.
KERNEL LAUNCH(GROUP) void fold(GLOBAL float *fine, GLOBAL const float *columns, int image, int n, WINDOW) {
	int i = INDEX, c = i % fineC, x = i / fineC % fineW + pad, y = i / fineC / fineW % fineH + pad, of = i / fineC / fineW / fineH;
	float s = 0.0f;
	if (i >= n) return;
	for (int ky = y % stride; ky < size && ky <= y; ky += stride)
		for (int kx = x % stride; kx < size && kx <= x; kx += stride) {
			int cy = (y - ky) / stride, cx = (x - kx) / stride;
			if (cy < coarseH && cx < coarseW) s += columns[((((long)of * coarseH + cy) * coarseW + cx) * size * size + ky * size + kx) * fineC + c];
		}
	fine[(long)image * fineH * fineW * fineC + i] = s;
}

DEVICE int clamped(int i, int size) { return min(max(i, 0), size - 1); }

// enlarge doubles height and width, which are those of x.
KERNEL LAUNCH(GROUP) void enlarge(GLOBAL float *y, GLOBAL const float *x, int height, int width, int channels, int n) {
	int i = INDEX, c = i % channels, col = i / channels % (2 * width), row = i / channels / (2 * width) % (2 * height);
	if (i >= n) return;
	int nextCol = clamped(col / 2 - 1 + col % 2 * 2, width), nextRow = clamped(row / 2 - 1 + row % 2 * 2, height);
	x += (long)(i / channels / (2 * width) / (2 * height)) * height * width * channels + c;
	y[i] = 0.75f * (0.75f * x[(row / 2 * width + col / 2) * channels] + 0.25f * x[(nextRow * width + col / 2) * channels])
		+ 0.25f * (0.75f * x[(row / 2 * width + nextCol) * channels] + 0.25f * x[(nextRow * width + nextCol) * channels]);
}

// enlarge_dx gathers from the pixels that one was interpolated into, 2·row - 1 to 2·row + 2. At a border, a pixel took
// the nearest for the next, too.
KERNEL LAUNCH(GROUP) void enlarge_dx(GLOBAL float *dx, GLOBAL const float *dy, int height, int width, int channels, int n) {
	int i = INDEX, c = i % channels, col = i / channels % width, row = i / channels / width % height;
	float s = 0.0f;
	if (i >= n) return;
	dy += (long)(i / channels / width / height) * height * width * channels * 4 + c;
	for (int r = 0; r < 4; r++) {
		GLOBAL const float *line = dy + (long)clamped(2 * row - 1 + r, 2 * height) * 2 * width * channels;
		float t = 0.0f;
		for (int q = 0; q < 4; q++) t += (q % 3 == 0 ? 0.25f : 0.75f) * line[clamped(2 * col - 1 + q, 2 * width) * channels];
		s += (r % 3 == 0 ? 0.25f : 0.75f) * t;
	}
	dx[i] = s;
}

// activation is that of the given kind: 0 none, 1 linear with a slope below 0, 2 tanh.
#define ACTIVATION int kind, float slope
DEVICE float activation(float x, ACTIVATION) { return kind == 2 ? tanh(x) : kind == 0 || x > 0.0f ? x : slope * x; }

// derivative is that of an activation with the result y.
DEVICE float derivative(float y, ACTIVATION) { return kind == 2 ? 1.0f - y * y : kind == 0 || y > 0.0f ? 1.0f : slope; }

// activate sets y to the activation of x + b. Without b, it is that of x.
KERNEL LAUNCH(GROUP) void activate(GLOBAL float *y, GLOBAL const float *x, GLOBAL const float *b, int cols, ACTIVATION, int n) {
	int i = INDEX;
	if (i < n) y[i] = activation(b ? x[i] + b[i % cols] : x[i], kind, slope);
}

KERNEL LAUNCH(GROUP) void activate_dx(GLOBAL float *dx, GLOBAL const float *dy, GLOBAL const float *y, ACTIVATION, int n) {
	int i = INDEX;
	if (i < n) dx[i] = dy[i] * derivative(y[i], kind, slope);
}

// draw_noise draws a normally distributed number for each pixel: the processor's, see package nn's noise.go. Without a
// clock all images have the same.
KERNEL LAUNCH(GROUP) void draw_noise(GLOBAL float *epsilon, GLOBAL const int *clock, ulong operation, int pixels, int n) {
	int i = INDEX;
	if (i >= n) return;
	ulong key = row_key(clock, operation, clock ? i : i % pixels), most = 1UL << 53;
	ulong u = mix(key + GOLDEN) >> 11, v = mix(key + 2 * GOLDEN) >> 11;
	// The logarithm of 1 - u/2⁵³, without loss of digits where it is near 0.
	float l = u < most / 2 ? log1p(-(float)u / most) : log((float)(most - u) / most);
	epsilon[i] = sqrt(-2.0f * l) * cospi(2.0f * ((float)v / most));
}

KERNEL LAUNCH(GROUP) void noise(GLOBAL float *y, GLOBAL const float *x, GLOBAL const float *epsilon, GLOBAL const float *strength,
	GLOBAL const float *bias, int cols, ACTIVATION, int n) {
	int i = INDEX, c = i % cols;
	if (i < n) y[i] = activation(x[i] + bias[c] + epsilon[i / cols] * strength[c], kind, slope);
}

// noise_dw sums what the gradients of strength and, beside it, of bias are made of, as column_sums does.
KERNEL LAUNCH(GROUP) void noise_dw(GLOBAL float *partial, GLOBAL const float *dx, GLOBAL const float *epsilon, int rows, int cols) {
	float dstrength = 0.0f, dbias = 0.0f;
	if (COL >= cols) return;
	for (int r = ROW * BLOCK; r < min(rows, (ROW + 1) * BLOCK); r++) {
		float d = dx[(long)r * cols + COL];
		dstrength += epsilon[r] * d;
		dbias += d;
	}
	partial[(long)ROW * 2 * cols + COL] = dstrength;
	partial[(long)ROW * 2 * cols + cols + COL] = dbias;
}

// repeat fills y with copies of x, which has size elements.
KERNEL LAUNCH(GROUP) void repeat(GLOBAL float *y, GLOBAL const float *x, int size, int n) {
	int i = INDEX;
	if (i < n) y[i] = x[i % size];
}

// binary_cross_entropy sets loss[0] to the mean over all logits x with their targets t. Grid: one group.
KERNEL LAUNCH(GROUP) void binary_cross_entropy(GLOBAL float *loss, GLOBAL const float *x, GLOBAL const float *t, int n) {
	LOCAL float part[GROUP];
	float s = 0.0f;
	for (int i = LID(0); i < n; i += GROUP) s += (x[i] < 0.0f ? 0.0f : x[i]) - x[i] * t[i] + log1p(exp(-fabs(x[i]))); // NaN stays NaN
	s = sum(part, s);
	if (LID(0) == 0) loss[0] = s / n;
}

KERNEL LAUNCH(GROUP) void binary_cross_entropy_dx(GLOBAL float *dx, GLOBAL const float *x, GLOBAL const float *t, float grad, int n) {
	int i = INDEX;
	if (i < n) dx[i] = (1.0f / (1.0f + exp(-x[i])) - t[i]) * grad / n;
}
