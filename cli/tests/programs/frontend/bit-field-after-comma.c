// expect: UNKNOWN
// output: bit-field
struct { int b : 3; } s;
int main(void) { assert(sizeof(0, s.b) == 4); }
