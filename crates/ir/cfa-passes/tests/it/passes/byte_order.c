// Only `punned` is accessed with two widths.
// options: big-endian
short punned[2], plain[2];
int main(void) { *punned = 1; *plain = 1; return *(char *)punned + *plain; }
