long new(long x) { return x; }
