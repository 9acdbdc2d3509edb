// Only the bits of the quotient are observed.
float x, product;
int main(void) { product = x * x; return __builtin_signbitf(x / x); }
