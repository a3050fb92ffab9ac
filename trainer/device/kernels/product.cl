// Matrix products of any shape, on any device. tiled.cl has faster ones for tensor cores.
//
// A group computes a tile of the result, TILE × TILE elements, from strips of both matrices that are DEPTH wide
// and lie in local memory meanwhile. Of the tile, a member has PART elements.
#define TILE 64
#define DEPTH 16
#define PART (TILE * TILE / GROUP)
#define STRIP (TILE + 4) // elements apart, so that members seldom meet in a bank of local memory

// What factors are rounded to before they are multiplied.
#define FLOAT32 0
#define TF32 1 // 10 binary digits after the first
#define BF16 2 // 7

// rounded is x in a precision: the nearest number. Ties go away from 0 in TF32, and to even in BF16, as processors and GPUs
// have it.
DEVICE float rounded(int precision, float x) {
	uint b = as_uint(x);
	if (precision == FLOAT32) return x;
	if (x != x) return NAN; // its digits would carry into the sign
	return as_float(precision == TF32 ? (b + 0x1000u) & 0xffffe000u : (b + 0x7fffu + (b >> 16 & 1u)) & 0xffff0000u);
}

// A strip of a matrix on its way to local memory: the elements that a member copies. Neighbours of the group read neighbours
// in memory, in a row of the matrix or, with across, in a column.
#define COPIED (TILE * DEPTH / GROUP)
struct strip {
	GLOBAL const float *x; // the first element
	int row, sum;          // its row of the tile, and its element of the sum
	int rows, next;        // how many rows are inside of the matrix, and how far apart the member's elements are
	int across;
	float copy[COPIED];
};

// begin is the strip at the beginning of the sum, for the tile whose first row is first, of n. x has rows of length distance.
DEVICE struct strip begin(GLOBAL const float *x, int distance, int across, int first, int n) {
	struct strip s;
	s.row = across ? LID(0) % TILE : LID(0) / DEPTH;
	s.sum = across ? LID(0) / TILE : LID(0) % DEPTH;
	s.x = x + (across ? (long)s.sum * distance + first + s.row : (long)(first + s.row) * distance + s.sum);
	s.rows = n - first;
	s.next = distance * (across ? GROUP / TILE : GROUP / DEPTH);
	s.across = across;
	return s;
}

// fetch reads the strip's elements, of which left are inside of the sum. What is outside of the matrix is 0.
DEVICE void fetch(struct strip *s, int left) {
	GLOBAL const float *x = s->x;
	if (s->rows >= TILE && left >= DEPTH)
		for (int i = 0; i < COPIED; i++, x += s->next) s->copy[i] = *x;
	else
		for (int i = 0; i < COPIED; i++, x += s->next) {
			int row = s->row + (s->across ? 0 : i * (GROUP / DEPTH)), sum = s->sum + (s->across ? i * (GROUP / TILE) : 0);
			s->copy[i] = row < s->rows && sum < left ? *x : 0.0f;
		}
}

// put writes them to local memory, and goes on to the next strip of the matrix.
DEVICE void put(int precision, struct strip *s, LOCALARG float *to, int distance) {
	int next = s->across ? GROUP / TILE * STRIP : GROUP / DEPTH;
	to += s->sum * STRIP + s->row;
	if (precision != FLOAT32)
		for (int i = 0; i < COPIED; i++) s->copy[i] = rounded(precision, s->copy[i]);
	for (int i = 0; i < COPIED; i++, to += next) *to = s->copy[i];
	s->x += s->across ? (long)DEPTH * distance : DEPTH;
}

// The matrices of a product c = alpha·op(a)·op(b) + beta·c: c is m×n, op(a) m×k and op(b) k×n, where op
// transposes if ta or tb is not 0. What c held does not matter for a beta of 0. x0 is the number of
// the element that matrix x begins with, xrow the distance of its rows. GID(2) is a matrix of a batch,
// which stands for a pair (outer, inner), of which there are inner for each outer: xouter and xinner are their distances.
// If depth is less than k, GID(2) is instead a part of the sum with so many elements, and each part has its own c.
#define PRODUCT int m, int n, int k, int depth, int inner, float alpha, float beta, \
	GLOBAL const float *a, int a0, int arow, int aouter, int ainner, \
	GLOBAL const float *b, int b0, int brow, int bouter, int binner, \
	GLOBAL float *c, int c0, int crow, int couter, int cinner

// MATRICES_OF_GROUP moves to the group's matrices, and ends the sum with its part, which begins at from.
#define MATRICES_OF_GROUP \
	a += a0 + (long)(GID(2) / inner) * aouter + (long)(GID(2) % inner) * ainner; \
	b += b0 + (long)(GID(2) / inner) * bouter + (long)(GID(2) % inner) * binner; \
	c += c0 + (long)(GID(2) / inner) * couter + (long)(GID(2) % inner) * cinner; \
	int from = depth < k ? GID(2) * depth : 0; \
	k = min(k, from + depth)

// Grid: tiles(m, n), with the batch in z. Sums are in float32 in any precision.
KERNEL LAUNCH(GROUP) void product(PRODUCT, int ta, int tb, int precision) {
	LOCAL float left[DEPTH * STRIP] ALIGNED, right[DEPTH * STRIP] ALIGNED;
	MATRICES_OF_GROUP;
	int row = LID(0) / 16 * 8, col = LID(0) % 16 * 4; // of the member's part in the tile
	float part[PART];
	for (int e = 0; e < PART; e++) part[e] = 0.0f;
	struct strip ofa = begin(a + (ta ? (long)from * arow : from), arow, ta, GID(0) * TILE, m);
	struct strip ofb = begin(b + (tb ? from : (long)from * brow), brow, !tb, GID(1) * TILE, n);
	fetch(&ofa, k - from);
	fetch(&ofb, k - from);
	for (; from < k; from += DEPTH) {
		put(precision, &ofa, left, arow);
		put(precision, &ofb, right, brow);
		BARRIER();
		if (from + DEPTH < k) { // the memory answers while the group multiplies
			fetch(&ofa, k - from - DEPTH);
			fetch(&ofb, k - from - DEPTH);
		}
		// A part that is outside of the matrix needs nothing, and tiles of attention mostly are.
		int deep = row < ofa.rows ? min(DEPTH, k - from) : 0;
#pragma unroll 4
		for (int q = 0; q < deep; q++)
			for (int e = 0; e < PART; e++) part[e] += left[q * STRIP + row + e / 4] * right[q * STRIP + col + e % 4];
		BARRIER();
	}
	row += GID(0) * TILE;
	col += GID(1) * TILE;
	for (int e = 0; e < PART; e++) {
		if (row + e / 4 >= m || col + e % 4 >= n) continue;
		GLOBAL float *to = c + (long)(row + e / 4) * crow + col + e % 4;
		*to = beta == 0.0f ? alpha * part[e] : alpha * part[e] + beta * *to;
	}
}

// add_parts sets c to the sum of the parts of a product, plus beta·c. Grid: quads(rows, cols).
KERNEL LAUNCH(GROUP) void add_parts(GLOBAL float *c, int c0, int crow, float beta, GLOBAL const float *partial, int parts, int rows, int cols) {
	QUAD_OF_MATRIX;
	int is_aligned = (cols | c0 | crow) % 4 == 0;
	quad s = ZEROS;
	c += c0 + (long)row * crow;
	if (beta != 0.0f) s = read_quad(c, col, cols, is_aligned);
	EACH_OF_QUAD s.e[e] *= beta;
#pragma unroll 8
	for (int p = 0; p < parts; p++) {
		quad v = READ(AT(partial + (long)p * rows * cols));
		EACH_OF_QUAD s.e[e] += v.e[e];
	}
	write_quad(c, col, cols, is_aligned, s);
}
