// Softmax of rows, in place, and its gradient: what attention does between matrix products. Grid: teams(rows).
KERNEL LAUNCH(GROUP) void softmax(GLOBAL float *x, int rows, int cols) {
	LOCAL float part[GROUP];
	int row = INDEX / TEAM, t = INDEX % TEAM, n = row < rows ? cols : 0;
	float m = -INFINITY, s = 0.0f;
	x += (long)row * cols;
	for (int i = t; i < n; i += TEAM) m = fmax(m, x[i]);
	m = together(part, m, TEAM, 1);
	for (int i = t; i < n; i += TEAM) {
		x[i] = exp(x[i] - m);
		s += x[i];
	}
	s = 1.0f / together(part, s, TEAM, 0);
	for (int i = t; i < n; i += TEAM) x[i] *= s;
}

// softmax_dx turns dx, the gradient at y = softmax(x), into that at x.
KERNEL LAUNCH(GROUP) void softmax_dx(GLOBAL float *dx, GLOBAL const float *y, int rows, int cols) {
	LOCAL float part[GROUP];
	int row = INDEX / TEAM, t = INDEX % TEAM, n = row < rows ? cols : 0;
	float s = 0.0f;
	dx += (long)row * cols;
	y += (long)row * cols;
	for (int i = t; i < n; i += TEAM) s += dx[i] * y[i];
	s = together(part, s, TEAM, 0);
	for (int i = t; i < n; i += TEAM) dx[i] = y[i] * (dx[i] - s);
}

// Attention that stores no scores (Dao et al. 2022), for heads of at most D elements. A member has T tokens of one head in its registers,
// and meets all tokens in chunks that lie in local memory. Scores are in base 2. For each token of each head, level is the logarithm of the
// softmax's denominator, and mean the mean gradient of its probabilities. Grid: matrix(images·heads, ⌈tokens / T⌉).
#define HEADS int tokens, int heads, int width, float scale
#define CHUNK 96
#define MOST 40 // of T·D
#define PADDED ((D + 3) / 4 * 4)
#define LOG2E 1.44269504f

#ifdef __OPENCL_VERSION__
#define power_of_two exp2
#else
DEVICE float power_of_two(float x) { // exp2 would spend three more instructions on results below 2⁻¹²⁶
	asm("ex2.approx.ftz.f32 %0, %0;" : "+f"(x));
	return x;
}
#endif

#define EACH_TOKEN UNROLLED for (int t = 0; t < T; t++)
#define EACH_ELEMENT UNROLLED for (int d = 0; d < D; d++)
#define MEMBERS ((tokens + T - 1) / T)
#define TOKEN (t * MEMBERS + COL)
#define HAS_TOKEN (COL < MEMBERS && TOKEN < tokens)
#define HEAD_OF(x, vectors) (x + ((long)(ROW / heads) * tokens * heads * vectors + ROW % heads) * width) // x has so many vectors for each token
#define MET (COL < MEMBERS ? min(CHUNK, tokens - from) : 0)

// read_own reads the member's tokens, which are distance elements apart, and write_own writes them.
DEVICE void read_own(float *own, GLOBAL const float *x, int distance, float factor, int tokens, int width, int D, int T) {
	EACH_TOKEN EACH_ELEMENT own[t * D + d] = HAS_TOKEN && d < width ? x[TOKEN * distance + d] * factor : 0.0f;
}
DEVICE void write_own(GLOBAL float *x, int distance, const float *own, float factor, int tokens, int width, int D, int T) {
	EACH_TOKEN EACH_ELEMENT if (HAS_TOKEN && d < width) x[TOKEN * distance + d] = own[t * D + d] * factor;
}

// read_chunks copies the tokens of two matrices to local memory, from one on.
DEVICE void read_chunks(LOCALARG float *a, GLOBAL const float *x, int xdistance, LOCALARG float *b, GLOBAL const float *y, int ydistance,
	int from, int tokens, int width, int D) {
	_Pragma("unroll 4") for (uint i = LID(0); i < (min(CHUNK, tokens - from) + 3) / 4 * 4 * PADDED; i += GROUP) {
		int token = from + i / PADDED, d = i % PADDED, inside = token < tokens && d < width;
		float u = inside ? x[token * xdistance + d] : 0.0f, v = inside ? y[token * ydistance + d] : 0.0f;
		a[i] = u;
		b[i] = v;
	}
}

DEVICE void attend(LOCALARG float *keys, LOCALARG float *values, GLOBAL float *y, GLOBAL float *level, GLOBAL const float *qkv, HEADS, int D, int T) {
	int dim = heads * width;
	float q[MOST], o[MOST], top[4], total[4];
	qkv = HEAD_OF(qkv, 3);
	read_own(q, qkv, 3 * dim, scale * LOG2E, tokens, width, D, T);
	EACH_TOKEN {
		top[t] = -INFINITY;
		total[t] = 0.0f;
		EACH_ELEMENT o[t * D + d] = 0.0f;
	}
	for (int from = 0; from < tokens; from += CHUNK) {
		read_chunks(keys, qkv + dim, 3 * dim, values, qkv + 2 * dim, 3 * dim, from, tokens, width, D);
		BARRIER();
		for (int j = 0; j < MET; j += 4) EACH_TOKEN { // four keys share the rescaling to a higher maximum
			float s[4], higher = top[t];
			EACH_OF_QUAD {
				s[e] = from + j + e < tokens ? 0.0f : -INFINITY;
				EACH_ELEMENT s[e] += q[t * D + d] * keys[(j + e) * PADDED + d];
				higher = fmax(higher, s[e]);
			}
			float kept = power_of_two(top[t] - higher);
			top[t] = higher;
			total[t] *= kept;
			EACH_ELEMENT o[t * D + d] *= kept;
			EACH_OF_QUAD {
				float p = power_of_two(s[e] - higher);
				total[t] += p;
				EACH_ELEMENT o[t * D + d] += p * values[(j + e) * PADDED + d];
			}
		}
		BARRIER();
	}
	EACH_TOKEN {
		if (HAS_TOKEN) level[ROW * tokens + TOKEN] = top[t] + log2(total[t]);
		float share = 1.0f / total[t];
		EACH_ELEMENT o[t * D + d] *= share;
	}
	write_own(HEAD_OF(y, 1), dim, o, 1.0f, tokens, width, D, T);
}

DEVICE void attend_dq(LOCALARG float *keys, LOCALARG float *values, GLOBAL float *dqkv, GLOBAL float *mean, GLOBAL const float *dy,
	GLOBAL const float *y, GLOBAL const float *level, GLOBAL const float *qkv, HEADS, int D, int T) {
	int dim = heads * width;
	float q[MOST], g[MOST], dq[MOST], levels[4], means[4];
	qkv = HEAD_OF(qkv, 3);
	read_own(q, qkv, 3 * dim, scale * LOG2E, tokens, width, D, T);
	read_own(g, HEAD_OF(dy, 1), dim, 1.0f, tokens, width, D, T);
	read_own(dq, HEAD_OF(y, 1), dim, 1.0f, tokens, width, D, T);
	EACH_TOKEN {
		levels[t] = HAS_TOKEN ? level[ROW * tokens + TOKEN] : 0.0f;
		means[t] = 0.0f;
		EACH_ELEMENT means[t] += g[t * D + d] * dq[t * D + d];
		EACH_ELEMENT dq[t * D + d] = 0.0f;
		if (HAS_TOKEN) mean[ROW * tokens + TOKEN] = means[t];
	}
	for (int from = 0; from < tokens; from += CHUNK) {
		read_chunks(keys, qkv + dim, 3 * dim, values, qkv + 2 * dim, 3 * dim, from, tokens, width, D);
		BARRIER();
		_Pragma("unroll 2") for (int j = 0; j < MET; j++) EACH_TOKEN {
			float s = 0.0f, dp = -means[t];
			EACH_ELEMENT s += q[t * D + d] * keys[j * PADDED + d];
			EACH_ELEMENT dp += g[t * D + d] * values[j * PADDED + d];
			float ds = power_of_two(s - levels[t]) * dp;
			EACH_ELEMENT dq[t * D + d] += ds * keys[j * PADDED + d];
		}
		BARRIER();
	}
	write_own(HEAD_OF(dqkv, 3), 3 * dim, dq, scale, tokens, width, D, T);
}

DEVICE void attend_dkv(LOCALARG float *queries, LOCALARG float *gradients, LOCALARG float *statistics, GLOBAL float *dqkv, GLOBAL const float *mean,
	GLOBAL const float *dy, GLOBAL const float *level, GLOBAL const float *qkv, HEADS, int D, int T) {
	int dim = heads * width;
	float k[MOST], v[MOST], dk[MOST], dv[MOST];
	qkv = HEAD_OF(qkv, 3);
	read_own(k, qkv + dim, 3 * dim, scale * LOG2E, tokens, width, D, T);
	read_own(v, qkv + 2 * dim, 3 * dim, 1.0f, tokens, width, D, T);
	EACH_TOKEN EACH_ELEMENT dk[t * D + d] = dv[t * D + d] = 0.0f;
	for (int from = 0; from < tokens; from += CHUNK) {
		read_chunks(queries, qkv, 3 * dim, gradients, HEAD_OF(dy, 1), dim, from, tokens, width, D);
		if (LID(0) < min(CHUNK, tokens - from)) {
			statistics[2 * LID(0)] = level[ROW * tokens + from + LID(0)];
			statistics[2 * LID(0) + 1] = mean[ROW * tokens + from + LID(0)];
		}
		BARRIER();
		_Pragma("unroll 2") for (int j = 0; j < MET; j++) EACH_TOKEN {
			float s = 0.0f, dp = -statistics[2 * j + 1];
			EACH_ELEMENT s += k[t * D + d] * queries[j * PADDED + d];
			EACH_ELEMENT dp += v[t * D + d] * gradients[j * PADDED + d];
			float p = power_of_two(s - statistics[2 * j]), ds = p * dp;
			EACH_ELEMENT dk[t * D + d] += ds * queries[j * PADDED + d];
			EACH_ELEMENT dv[t * D + d] += p * gradients[j * PADDED + d];
		}
		BARRIER();
	}
	write_own(HEAD_OF(dqkv, 3) + dim, 3 * dim, dk, scale, tokens, width, D, T);
	write_own(HEAD_OF(dqkv, 3) + 2 * dim, 3 * dim, dv, 1.0f, tokens, width, D, T);
}

#define CHUNKS(D) LOCAL float a[CHUNK * ((D + 3) / 4 * 4)] ALIGNED, b[CHUNK * ((D + 3) / 4 * 4)] ALIGNED
#define ATTENTION(D, T, groups) \
	KERNEL LAUNCH_WITH(GROUP, groups) void attend_##D(GLOBAL float *y, GLOBAL float *level, GLOBAL const float *qkv, HEADS) { \
		CHUNKS(D); \
		attend(a, b, y, level, qkv, tokens, heads, width, scale, D, T); \
	} \
	KERNEL LAUNCH_WITH(GROUP, groups) void attend_dq_##D(GLOBAL float *dqkv, GLOBAL float *mean, GLOBAL const float *dy, GLOBAL const float *y, \
		GLOBAL const float *level, GLOBAL const float *qkv, HEADS) { \
		CHUNKS(D); \
		attend_dq(a, b, dqkv, mean, dy, y, level, qkv, tokens, heads, width, scale, D, T); \
	} \
	KERNEL LAUNCH_WITH(GROUP, groups) void attend_dkv_##D(GLOBAL float *dqkv, GLOBAL const float *mean, GLOBAL const float *dy, \
		GLOBAL const float *level, GLOBAL const float *qkv, HEADS) { \
		CHUNKS(D); \
		LOCAL float statistics[2 * CHUNK] ALIGNED; \
		attend_dkv(a, b, statistics, dqkv, mean, dy, level, qkv, tokens, heads, width, scale, D, T); \
	}
ATTENTION(6, 3, 4) ATTENTION(12, 1, 4) ATTENTION(20, 1, 3) ATTENTION(32, 1, 2)
