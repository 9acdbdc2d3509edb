// `argv[1]` is not null if `argc` exceeds 1.
int main(int argc, char **argv) { return argv[1] != 0; }
