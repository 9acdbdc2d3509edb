// The copy becomes a loop over its cells.
struct { int cells[999]; } a, b;
int main(void) { a = b; return a.cells[1]; }
