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
