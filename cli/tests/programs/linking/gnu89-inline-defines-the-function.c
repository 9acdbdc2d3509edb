// expect: FALSE
// run: -W -fgnu89-inline -fwhole-program
// output: division by zero
int share(int parts);
int main(void) { return share(0); }
