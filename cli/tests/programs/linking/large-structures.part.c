struct big { int *p, n; char text[300]; };
struct big next(struct big b) { b.n++; return b; }
