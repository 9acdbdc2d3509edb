// expect: TRUE
enum { A = 1 };
int main(void) { assert((sizeof(enum { A = 2 }) ? A : 0) == 2); }
