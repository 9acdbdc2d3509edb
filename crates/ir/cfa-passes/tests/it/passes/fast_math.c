// The product is unmodelled, but the copy keeps its value.
// options: fast-math
float x, product, copy;
int main(void) { product = x * 2; copy = x; }
