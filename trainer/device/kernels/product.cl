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
#if defined(__CUDA_ARCH__) && __CUDA_ARCH__ >= 800
	if (precision == TF32) {
		asm("cvt.rna.tf32.f32 %0, %1;" : "=r"(b) : "f"(x));
		return as_float(b);
	}
#endif
	if (x != x) return NAN; // its digits would carry into the sign
	return as_float(precision == TF32 ? (b + 0x1000u) & 0xffffe000u : (b + 0x7fffu + (b >> 16 & 1u)) & 0xffff0000u);
}

// multiply_add is an instruction of tensor cores, mma.m16n8k8: the members of a warp together add the product of
// 16×8 and 8×8 elements to 16×8. PTX's manual says who has which. In BF16 a member has neighbours of the sum where it has
// elements 4 apart in TF32. It is given the same in both, which changes the order of the sum alone.
#if defined(__CUDA_ARCH__) && __CUDA_ARCH__ >= 800
#define TENSOR_CORES 1
DEVICE uint pair(float x, float y) { return __byte_perm(as_uint(x), as_uint(y), 0x7632); } // of BF16
DEVICE void multiply_add(int precision, float *c, const float *a, const float *b) {
	if (precision == TF32)
		asm volatile("mma.sync.aligned.m16n8k8.row.col.f32.tf32.tf32.f32 {%0, %1, %2, %3}, {%4, %5, %6, %7}, {%8, %9}, {%0, %1, %2, %3};"
			: "+f"(c[0]), "+f"(c[1]), "+f"(c[2]), "+f"(c[3])
			: "r"(as_uint(a[0])), "r"(as_uint(a[1])), "r"(as_uint(a[2])), "r"(as_uint(a[3])), "r"(as_uint(b[0])), "r"(as_uint(b[1])));
	else
		asm volatile("mma.sync.aligned.m16n8k8.row.col.f32.bf16.bf16.f32 {%0, %1, %2, %3}, {%4, %5}, {%6}, {%0, %1, %2, %3};"
			: "+f"(c[0]), "+f"(c[1]), "+f"(c[2]), "+f"(c[3])
			: "r"(pair(a[0], a[2])), "r"(pair(a[1], a[3])), "r"(pair(b[0], b[1])));
}
#else
#define TENSOR_CORES 0
DEVICE void multiply_add(int precision, float *c, const float *a, const float *b) {}
#endif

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
	for (int i = 0; i < COPIED; i++, to += next) *to = rounded(precision, s->copy[i]);
	s->x += s->across ? (long)DEPTH * distance : DEPTH;
}

// The matrices of a product c = alpha·op(a)·op(b) + beta·c: c is m×n, op(a) m×k and op(b) k×n, where op
// transposes if ta or tb is not 0. What c held does not matter for a beta of 0. x0 is the number of
// the element that matrix x begins with, xrow the distance of its rows. GID(2) is a matrix of a batch,
// which stands for a pair (outer, inner), of which there are inner for each outer: xouter and xinner are their distances.
#define PRODUCT int ta, int tb, int m, int n, int k, int inner, float alpha, float beta, \
	GLOBAL const float *a, int a0, int arow, int aouter, int ainner, \
	GLOBAL const float *b, int b0, int brow, int bouter, int binner, \
	GLOBAL float *c, int c0, int crow, int couter, int cinner
#define GIVEN ta, tb, m, n, k, inner, alpha, beta, a, a0, arow, aouter, ainner, b, b0, brow, bouter, binner, c, c0, crow, couter, cinner

// place is where element e of a member's part is in the tile. Tensor cores share out 16×8 elements among the 32 members
// of a warp; a warp has a quarter of the tile.
DEVICE int place(int tensor, int e, int *col) {
	int t = LID(0), warp = t / 32, lane = t % 32, piece = e / 4;
	*col = tensor ? warp % 2 * 32 + piece % 4 * 8 + lane % 4 * 2 + e % 2 : t % 16 * 4 + e % 4;
	return tensor ? warp / 2 * 32 + piece / 4 * 16 + lane / 4 + e / 2 % 2 * 8 : t / 16 * 8 + e / 4;
}

// multiply computes a product. precision is a constant.
DEVICE void multiply(int precision, LOCALARG float *left, LOCALARG float *right, PRODUCT) {
	int tensor = TENSOR_CORES && precision != FLOAT32, i = GID(2) / inner, j = GID(2) % inner, col, row = place(tensor, 0, &col);
	float part[PART];
	for (int e = 0; e < PART; e++) part[e] = 0.0f;
	a += a0 + (long)i * aouter + (long)j * ainner;
	b += b0 + (long)i * bouter + (long)j * binner;
	c += c0 + (long)i * couter + (long)j * cinner;
	struct strip ofa = begin(a, arow, ta, GID(0) * TILE, m), ofb = begin(b, brow, !tb, GID(1) * TILE, n);
	fetch(&ofa, k);
	fetch(&ofb, k);
	for (int from = 0; from < k; from += DEPTH) {
		put(precision, &ofa, left, arow);
		put(precision, &ofb, right, brow);
		BARRIER();
		if (from + DEPTH < k) { // the memory answers while the group multiplies
			fetch(&ofa, k - from - DEPTH);
			fetch(&ofb, k - from - DEPTH);
		}
		// A part that is outside of the matrix needs nothing, and tiles of attention mostly are. A warp multiplies as a whole.
		int deep = min(DEPTH, k - from), lane = LID(0) % 32;
		if (row - (tensor ? lane / 4 : 0) >= ofa.rows) deep = 0;
		if (tensor) {
			for (int q = lane % 4; q - lane % 4 < deep; q += 8) {
				LOCALARG const float *x = left + q * STRIP + row, *w = right + q * STRIP + col - lane % 4 * 2 + lane / 4;
				float two[4][2];
				for (int z = 0; z < 4; z++) two[z][0] = w[z * 8], two[z][1] = w[z * 8 + 4 * STRIP];
				for (int y = 0; y < 2; y++, x += 16) {
					float four[4] = {x[0], x[8], x[4 * STRIP], x[4 * STRIP + 8]};
					for (int z = 0; z < 4; z++) multiply_add(precision, part + (y * 4 + z) * 4, four, two[z]);
				}
			}
		} else {
#pragma unroll 4
			for (int q = 0; q < deep; q++)
				for (int e = 0; e < PART; e++) part[e] += left[q * STRIP + row + e / 4] * right[q * STRIP + col + e % 4];
		}
		BARRIER();
	}
	for (int e = 0; e < PART; e++) {
		row = GID(0) * TILE + place(tensor, e, &col);
		col += GID(1) * TILE;
		if (row >= m || col >= n) continue;
		GLOBAL float *to = c + (long)row * crow + col;
		*to = beta == 0.0f ? alpha * part[e] : alpha * part[e] + beta * *to;
	}
}

// Grid: tiles(m, n), with the batch in z.
KERNEL LAUNCH(GROUP) void product(PRODUCT) {
	LOCAL float left[DEPTH * STRIP] ALIGNED, right[DEPTH * STRIP] ALIGNED;
	multiply(FLOAT32, left, right, GIVEN);
}

// The same with factors that are rounded; sums are in float32.
#if TENSOR_CORES
KERNEL LAUNCH(GROUP) void product_tf32(PRODUCT) {
	LOCAL float left[DEPTH * STRIP] ALIGNED, right[DEPTH * STRIP] ALIGNED;
	multiply(TF32, left, right, GIVEN);
}
#endif
#if TENSOR_CORES || defined(__OPENCL_VERSION__)
KERNEL LAUNCH(GROUP) void product_bf16(PRODUCT) {
	LOCAL float left[DEPTH * STRIP] ALIGNED, right[DEPTH * STRIP] ALIGNED;
	multiply(BF16, left, right, GIVEN);
}
#endif
