// The calls conflict, so either may come first.
int x;
int set(void) { return x = 1; }
int get(void) { return x; }
int main(void) { return set() + get(); }
