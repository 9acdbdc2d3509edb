// expect: TRUE
static int outer(void) { int inner(void) { return 1; } return inner(); }
int main(int argc, char **argv) { return argc < 0 ? outer() : 0; }
