// expect: FALSE
int main(void) {
  int *p = 0;
  __asm__("incl %0" : "+m"(*p));
}
