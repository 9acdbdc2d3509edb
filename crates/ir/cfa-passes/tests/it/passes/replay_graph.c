// The copy is replayed as one operation.
struct { int cells[999]; } a, b;
int main(void) { a = b; return a.cells[1]; }
