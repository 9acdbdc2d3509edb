// Only a linker can give a meaning to what lies behind an undefined scalar.
extern int start;
int index;
int main(void) { int *at = &start; return at[index]; }
