// Convolutions of images, by way of matrix products: package nn's file window.go says how. Images are
// batch × height × width × channels. The kernel's rows and columns are of so many pixels as size says.
#define WINDOW int fineH, int fineW, int fineC, int coarseH, int coarseW, int size, int stride, int pad

// unfold makes columns of images, from one on: a row for each coarse pixel, with the fine pixels below its kernel.
KERNEL LAUNCH(GROUP) void unfold(GLOBAL float *columns, GLOBAL const float *fine, int image, int rows, WINDOW) {
	const int line = size * fineC, cols = size * line; // a line of the kernel covers neighbors in memory
	QUAD_OF_MATRIX;
	uint coarse_line = (uint)row / coarseW;
	int left = ((row - coarse_line * coarseW) * stride - pad) * fineC, y = coarse_line % coarseH * stride - pad + (uint)col / line, at = (uint)col % line;
	fine += (long)(image + coarse_line / coarseH) * fineH * fineW * fineC;
	quad v;
	EACH_OF_QUAD {
		v.e[e] = (uint)y < fineH && (uint)(left + at) < fineW * fineC ? fine[y * fineW * fineC + left + at] : 0.0f;
		if (++at == line) at = 0, y++;
	}
	WRITE(AT(columns), v);
}

// PIXEL_OF_IMAGES begins a kernel with a member for each quad of channels, in images of a height and width.
#define PIXEL_OF_IMAGES(height, width) \
	QUAD_OF_MATRIX; \
	const int px = (uint)row % (width), py = (uint)row / (width) % (height), of = (uint)row / (width) / (height)

// fold adds up what the columns have for each fine pixel: the transpose of unfold.
KERNEL LAUNCH(GROUP) void fold(GLOBAL float *fine, GLOBAL const float *columns, int image, int rows, WINDOW) {
	const int cols = fineC;
	PIXEL_OF_IMAGES(fineH, fineW);
	uint y = py + pad, x = px + pad;
	quad s = ZEROS;
	for (int ky = y % stride, cy = y / stride; ky < size && cy >= 0; ky += stride, cy--)
		for (int kx = x % stride, cx = x / stride; kx < size && cx >= 0; kx += stride, cx--) {
			if (cy >= coarseH || cx >= coarseW) continue;
			quad v = READ(columns + ((((long)of * coarseH + cy) * coarseW + cx) * size * size + ky * size + kx) * cols);
			EACH_OF_QUAD s.e[e] += v.e[e];
		}
	WRITE(AT(fine + (long)image * fineH * fineW * cols), s);
}

DEVICE int clamped(int i, int size) { return min(max(i, 0), size - 1); }

// enlarge doubles height and width, which are those of x.
KERNEL LAUNCH(GROUP) void enlarge(GLOBAL float *y, GLOBAL const float *x, int height, int width, int rows, int cols) {
	PIXEL_OF_IMAGES(2 * height, 2 * width);
	int nextX = clamped(px / 2 - 1 + px % 2 * 2, width), nextY = clamped(py / 2 - 1 + py % 2 * 2, height);
	x += (long)of * height * width * cols;
	quad v = READ(x + (py / 2 * width + px / 2) * cols), below = READ(x + (nextY * width + px / 2) * cols);
	quad beside = READ(x + (py / 2 * width + nextX) * cols), across = READ(x + (nextY * width + nextX) * cols);
	EACH_OF_QUAD v.e[e] = 0.75f * (0.75f * v.e[e] + 0.25f * below.e[e]) + 0.25f * (0.75f * beside.e[e] + 0.25f * across.e[e]);
	WRITE(AT(y), v);
}

// enlarge_dx gathers from the pixels that one was interpolated into, 2·py - 1 to 2·py + 2. At a border, a pixel took
// the nearest for the next, too.
KERNEL LAUNCH(GROUP) void enlarge_dx(GLOBAL float *dx, GLOBAL const float *dy, int height, int width, int rows, int cols) {
	PIXEL_OF_IMAGES(height, width);
	quad s = ZEROS;
	dy += (long)of * height * width * cols * 4;
	for (int r = 0; r < 4; r++)
		for (int q = 0; q < 4; q++) {
			quad v = READ(dy + (clamped(2 * py - 1 + r, 2 * height) * 2 * width + clamped(2 * px - 1 + q, 2 * width)) * cols);
			EACH_OF_QUAD s.e[e] += (r % 3 == 0 ? 0.25f : 0.75f) * (q % 3 == 0 ? 0.25f : 0.75f) * v.e[e];
		}
	WRITE(AT(dx), s);
}

// activation is that of the given kind: 0 none, 1 linear with a slope below 0, 2 tanh.
#define ACTIVATION int kind, float slope
DEVICE float activation(float x, ACTIVATION) { return kind == 2 ? tanh(x) : kind == 0 || x > 0.0f ? x : slope * x; }

// derivative is that of an activation with the result y.
DEVICE float derivative(float y, ACTIVATION) { return kind == 2 ? 1.0f - y * y : kind == 0 || y > 0.0f ? 1.0f : slope; }

// activate sets y to the activation of x + b. Without b, it is that of x.
KERNEL LAUNCH(GROUP) void activate(GLOBAL float *y, GLOBAL const float *x, GLOBAL const float *b, ACTIVATION, int rows, int cols) {
	QUAD_OF_MATRIX;
	quad v = READ(AT(x)), bias = ZEROS;
	if (b) bias = READ(b);
	EACH_OF_QUAD v.e[e] = activation(v.e[e] + bias.e[e], kind, slope);
	WRITE(AT(y), v);
}

KERNEL LAUNCH(GROUP) void activate_dx(GLOBAL float *dx, GLOBAL const float *dy, GLOBAL const float *y, ACTIVATION, int cols) {
	QUAD_OF_VECTOR;
	quad d = READ(dy), v = READ(y);
	EACH_OF_QUAD d.e[e] *= derivative(v.e[e], kind, slope);
	WRITE(dx, d);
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
	GLOBAL const float *bias, ACTIVATION, int rows, int cols) {
	QUAD_OF_MATRIX;
	quad v = READ(AT(x)), b = READ(bias), s = READ(strength);
	EACH_OF_QUAD v.e[e] = activation(v.e[e] + b.e[e] + epsilon[row] * s.e[e], kind, slope);
	WRITE(AT(y), v);
}

// noise_dw sums the blocks of the gradients of strength and bias.
KERNEL LAUNCH(GROUP) void noise_dw(GLOBAL float *partial, GLOBAL const float *dx, GLOBAL const float *epsilon, BLOCKS) {
	QUAD_OF_BLOCK;
	quad dstrength = ZEROS, dbias = ZEROS;
	EACH_ROW(from, to,
		quad d = READ(AT(dx));
		EACH_OF_QUAD {
			dstrength.e[e] += epsilon[row] * d.e[e];
			dbias.e[e] += d.e[e];
		})
	WRITE_BLOCK(0, dstrength);
	WRITE_BLOCK(1, dbias);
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
