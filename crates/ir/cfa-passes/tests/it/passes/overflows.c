// Only the second overflow is certain.
// options: signed-overflow
int input(void);
int main(void) { int x = input() + 1, most = 2147483647; return most + 1; }
