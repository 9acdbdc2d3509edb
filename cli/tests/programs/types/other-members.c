// expect: FALSE
// run: --64 --checks memory
// output: incompatible-object
extern struct point { int x, y; } origin;
int main(void) { return origin.x; }
