// Only the string that the program reads is created.
// options: null-dereference unknown-pointer out-of-bounds-read
int main(int argc, char **argv) { return argv[0][0]; }
