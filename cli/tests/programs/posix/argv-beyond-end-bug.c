// expect: FALSE
int main(int argc, char **argv) { return argc > 6 ? argv[6][1] : 0; }
