// expect: FALSE
// run: --64 --checks memory
// output: incompatible-object
extern char *name;
int main(void) { return name != 0; }
