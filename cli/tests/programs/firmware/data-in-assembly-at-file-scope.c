// expect: TRUE
// run: --target avr
void __VERIFIER_assert(int);

__asm__(".section .version\n"
        "version: .word 4 * 256 + 4\n"
        ".section .text\n");

int main(void) { __VERIFIER_assert(sizeof(int) == 2); }
