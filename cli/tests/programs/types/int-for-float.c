// expect: FALSE
// run: --64 --checks memory
// output: incompatible-object
extern int ratio;
int main(void) { return ratio; }
