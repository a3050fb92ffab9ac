// The DCGAN's metrics: the sliced Wasserstein distance of package swd, and the diversity of package dcgan. Images are square,
// and in NHWC order. The kernels compute in float32, whatever the precision of matrix products is.
#define COLORS 3
#define PATCH_SIDE 7
#define DESCRIPTOR (PATCH_SIDE * PATCH_SIDE * COLORS) // elements of a patch
#define PROJECTED 16 // descriptors that a group projects
#define LONGEST_RUN 4096 // elements that a group can sort
#define THUMBNAIL_SIDE 16
#define THUMBNAIL (THUMBNAIL_SIDE * THUMBNAIL_SIDE) // two pixels for each member

// binomial_tap is element k of the filter (1 4 6 4 1) / 16.
DEVICE float binomial_tap(int k) { return k == 2 ? 0.375f : k & 1 ? 0.25f : 0.0625f; }

// reflected reflects a position outside of 0..size-1 at the pixel on the border.
DEVICE int reflected(int i, int size) { return min(max(i, -i), 2 * size - 2 - i); }

// swd_reduce filters images, and halves their size. ROW is the image, and COL the element of the reduced image.
KERNEL LAUNCH(GROUP) void swd_reduce(GLOBAL float *coarse, GLOBAL const float *fine, int size) {
	int side = size / 2, length = side * side * COLORS;
	if (COL >= length) return;
	int x = COL / COLORS % side, y = COL / COLORS / side;
	fine += (ulong)ROW * 4 * length + COL % COLORS;
	float total = 0.0f;
	for (int i = 0; i < 5; i++)
		for (int j = 0; j < 5; j++)
			total += binomial_tap(i) * binomial_tap(j) * fine[(reflected(2 * y + i - 2, size) * size + reflected(2 * x + j - 2, size)) * COLORS];
	coarse[(ulong)ROW * length + COL] = total;
}

// swd_patches takes descriptors from a level of the pyramid: fine minus the enlarged coarse, or fine alone if coarse is null.
// The images are those of a set from number first on, and descriptors and places are of the whole set. A place is y·size + x.
// ROW is the image, and COL the element of its descriptors.
KERNEL LAUNCH(GROUP) void swd_patches(GLOBAL float *descriptors, GLOBAL const float *fine, GLOBAL const float *coarse, GLOBAL const int *places,
	int size, int patches, int first) {
	if (COL >= patches * DESCRIPTOR) return;
	int patch = (first + ROW) * patches + COL / DESCRIPTOR, k = COL % DESCRIPTOR, c = k % COLORS;
	int pixel = places[patch] + k / COLORS / PATCH_SIDE * size + k / COLORS % PATCH_SIDE;
	float detail = fine[((ulong)ROW * size * size + pixel) * COLORS + c];
	if (coarse) {
		int x = pixel % size, y = pixel / size, side = size / 2;
		coarse += (ulong)ROW * side * side * COLORS + c;
		// Enlarging inserts zeros between the pixels, so only every other tap counts.
		for (int i = y & 1; i < 5; i += 2)
			for (int j = x & 1; j < 5; j += 2)
				detail -= 4.0f * binomial_tap(i) * binomial_tap(j) * coarse[((reflected(y + i - 2, size) >> 1) * side + (reflected(x + j - 2, size) >> 1)) * COLORS];
	}
	descriptors[(ulong)patch * DESCRIPTOR + k] = detail;
}

// swd_moments computes the mean and the variance of each color, GID(1), in each row of n pixels. If within is not null, x has
// the means of equally large parts, within has their variances, and the results are those of the whole.
KERNEL LAUNCH(GROUP) void swd_moments(GLOBAL float *means, GLOBAL float *variances, GLOBAL const float *x, GLOBAL const float *within, int n) {
	LOCAL float part[GROUP];
	ulong start = (ulong)ROW * n * COLORS + GID(1);
	float total = 0.0f, squares = 0.0f;
	for (int i = LID(0); i < n; i += GROUP) total += x[start + i * COLORS];
	float mean = sum(part, total) / n;
	for (int i = LID(0); i < n; i += GROUP) {
		float d = x[start + i * COLORS] - mean;
		squares += d * d + (within ? within[start + i * COLORS] : 0.0f);
	}
	squares = sum(part, squares);
	if (LID(0) == 0) {
		means[ROW * COLORS + GID(1)] = mean;
		variances[ROW * COLORS + GID(1)] = squares / n;
	}
}

// swd_project normalizes n descriptors, and projects them onto directions, with a row of n results for each direction. directions
// has one in each column. ROW is the block of PROJECTED descriptors, and COL the direction.
KERNEL LAUNCH(GROUP) void swd_project(GLOBAL float *rows, GLOBAL const float *descriptors, GLOBAL const float *means, GLOBAL const float *variances,
	GLOBAL const float *directions, int count, int n) {
	LOCAL float block[PROJECTED * DESCRIPTOR];
	int first = ROW * PROJECTED, left = n - first;
	descriptors += (ulong)first * DESCRIPTOR;
	for (int i = LID(0); i < PROJECTED * DESCRIPTOR; i += GROUP) {
		float variance = variances[i % COLORS]; // a constant color becomes 0
		block[i] = i / DESCRIPTOR < left && variance > 1e-12f ? (descriptors[i] - means[i % COLORS]) / sqrt(variance) : 0.0f;
	}
	BARRIER();
	if (COL >= count) return;
	float totals[PROJECTED];
#pragma unroll
	for (int p = 0; p < PROJECTED; p++) totals[p] = 0.0f;
#pragma unroll 3
	for (int k = 0; k < DESCRIPTOR; k++) {
		float d = directions[k * count + COL];
#pragma unroll
		for (int p = 0; p < PROJECTED; p++) totals[p] += d * block[p * DESCRIPTOR + k];
	}
	rows += (ulong)COL * n + first;
#pragma unroll
	for (int p = 0; p < PROJECTED; p++)
		if (p < left) rows[p] = totals[p];
}

// swd_sort sorts each run of each row of n elements, with a bitonic network. The length of a run is a power of two, up to
// LONGEST_RUN, and the end of a row may cut the last one short. GID(0) is the run, and GID(1) the row.
KERNEL LAUNCH(GROUP) void swd_sort(GLOBAL float *rows, int n, int run) {
	LOCAL float keys[LONGEST_RUN];
	int left = n - GID(0) * run;
	rows += (ulong)GID(1) * n + GID(0) * run;
	// NaN becomes infinite, because swd_merge needs an order to give each element a place of its own.
	for (int i = LID(0); i < run; i += GROUP) keys[i] = i < left && rows[i] < INFINITY ? rows[i] : INFINITY;
	BARRIER();
	for (int sorted = 1; sorted < run; sorted *= 2)
		for (int step = sorted; step > 0; step >>= 1) {
			int partner = step == sorted ? 2 * step - 1 : step; // the first step compares mirror images, so that all parts ascend
			for (int pair = LID(0); 2 * pair < run; pair += GROUP) {
				int low = 2 * pair - (pair & (step - 1)), high = low ^ partner;
				float a = keys[low], b = keys[high];
				keys[low] = fmin(a, b);
				keys[high] = fmax(a, b);
			}
			BARRIER();
		}
	for (int i = LID(0); i < min(run, left); i += GROUP) rows[i] = keys[i];
}

// swd_merge merges pairs of sorted runs in rows of n elements. An element moves by the number of elements of the other run that
// come before it. Among equal elements, those of the first run come first. INDEX is the element, and GID(1) the row.
KERNEL LAUNCH(GROUP) void swd_merge(GLOBAL float *merged, GLOBAL const float *rows, int n, int run) {
	if (INDEX >= n) return;
	rows += (ulong)GID(1) * n;
	int own = INDEX & -run, other = own ^ run, before = 0;
	float x = rows[INDEX];
	for (int step = run; step > 0; step >>= 1) {
		if (before + step > min(run, n - other)) continue;
		float y = rows[other + before + step - 1];
		if (y < x || (y == x && other < own)) before += step;
	}
	merged[(ulong)GID(1) * n + min(own, other) + INDEX - own + before] = x;
}

// swd_differences sums the absolute differences between a and b in each row of n elements.
KERNEL LAUNCH(GROUP) void swd_differences(GLOBAL float *sums, GLOBAL const float *a, GLOBAL const float *b, int n) {
	LOCAL float part[GROUP];
	ulong start = (ulong)ROW * n;
	float total = 0.0f;
	for (int i = LID(0); i < n; i += GROUP) total += fabs(a[start + i] - b[start + i]);
	total = sum(part, total);
	if (LID(0) == 0) sums[ROW] = total;
}

// brightness is the sum of the elements of an image that make a pixel of its thumbnail.
DEVICE float brightness(GLOBAL const float *image, int size, int pixel) {
	int block = size / THUMBNAIL_SIDE;
	image += (pixel / THUMBNAIL_SIDE * size + pixel % THUMBNAIL_SIDE) * block * COLORS;
	float total = 0.0f;
	for (int y = 0; y < block; y++)
		for (int i = 0; i < block * COLORS; i++) total += image[y * size * COLORS + i];
	return total;
}

// make_thumbnails reduces images to thumbnails with mean 0 and length 1, in the columns from first on of a matrix with n columns.
// The thumbnail of an image that is not finite is all NaN.
KERNEL LAUNCH(GROUP) void make_thumbnails(GLOBAL float *thumbnails, GLOBAL const float *images, int size, int first, int n) {
	LOCAL float part[GROUP];
	images += (ulong)ROW * size * size * COLORS;
	float upper = brightness(images, size, LID(0)), lower = brightness(images, size, GROUP + LID(0));
	float mean = sum(part, upper + lower) / THUMBNAIL;
	upper -= mean;
	lower -= mean;
	float length = sqrt(sum(part, upper * upper + lower * lower));
	if (length < 1e-6f) length = 1e-6f; // a flat image stays 0
	thumbnails[LID(0) * n + first + ROW] = upper / length;
	thumbnails[(GROUP + LID(0)) * n + first + ROW] = lower / length;
}

// nearest_thumbnail computes the distance from each of n thumbnails to the nearest other one. It is NaN for a thumbnail that is
// NaN, and otherwise 0 if there is no other one.
KERNEL LAUNCH(GROUP) void nearest_thumbnail(GLOBAL float *distances, GLOBAL const float *thumbnails, int n) {
	LOCAL float part[GROUP];
	float least = n > 1 ? INFINITY : 0.0f;
	for (int j = LID(0); j < n; j += GROUP) {
		float squares = 0.0f;
#pragma unroll 8
		for (int k = 0; k < THUMBNAIL; k++) {
			float d = thumbnails[k * n + ROW] - thumbnails[k * n + j];
			squares += d * d;
		}
		if (j != ROW) least = fmin(least, squares);
	}
	least = -together(part, -least, GROUP, 1);
	if (LID(0) == 0) distances[ROW] = isnan(thumbnails[ROW]) ? NAN : sqrt(least);
}
