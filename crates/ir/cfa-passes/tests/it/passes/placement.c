// The order of two objects is unmodelled.
int a[2], b[2];
int main(void) { return (unsigned)a < (unsigned)b; }
