// expect: UNKNOWN
// run: --target arm-none-eabi
// output: inline assembly that uses 'bxne'
static unsigned char index, counts[2];
static void set(int value) { index = 2; }
__attribute__((naked)) void call_if(void (*function)(int)) { __asm("cmp r0, #0\n it ne\n bxne r0\n bx lr"); }
int main(void) {
  call_if(set);
  counts[index] = 1;
}
