struct point { int x; unsigned y; } origin = {1, 2};
struct opaque { int a[3]; } handle;
int table[2] = {4, 5};
char unused;
int narrow(c, f) char c; float f; { return c + f; }
int late(int c, double d) { return c + d; }
int sum(int n, ...) { return n; }
struct point moved(struct point p) { p.x++; return p; }
