static int next(int n) { return n; }
