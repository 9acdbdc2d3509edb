// expect: TRUE
// The library's functions are declared without `noreturn`, the others with it in each spelling.
void pthread_exit(void *), thrd_exit(int), __stack_chk_fail(void), reach_error(void);
_Noreturn void one(void);
[[noreturn]] void two(void);
void three(void) __attribute__((noreturn));
int __VERIFIER_nondet_int(void);
int main(void) {
  extern void four(void) __attribute__((__noreturn__));
  void (*end)(void *) = pthread_exit;
  int result;
  switch (__VERIFIER_nondet_int()) {
  case 0: pthread_exit(&result); break;
  case 1: end(0); break;
  case 2: thrd_exit(0); break;
  case 3: __stack_chk_fail(); break;
  case 4: __builtin__exit(0); break;
  case 5: one(); break;
  case 6: two(); break;
  case 7: three(); break;
  default: four();
  }
  reach_error();
}
