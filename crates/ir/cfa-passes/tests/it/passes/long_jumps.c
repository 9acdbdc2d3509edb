// `fail` returns at once, and `main` goes on after `setjmp` with the value 7.
typedef long jmp_buf[50];
int setjmp(jmp_buf);
void longjmp(jmp_buf, int);
jmp_buf buffer;
void fail(void) { longjmp(buffer, 7); }
int main(void) { if (!setjmp(buffer)) fail(); }
