// The objects are disjoint and aligned.
char a[3];
_Alignas(256) int b[2];
int main(void) { return a[0] + b[0]; }
