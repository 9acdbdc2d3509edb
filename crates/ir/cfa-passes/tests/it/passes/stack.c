// The recursion gets a level, and its call is checked by that or by `left`.
// options: stack-overflow unbounded-stack
int count(unsigned left) { return left ? 1 + count(left - 1) : 0; }
int main(void) { return count(9); }
