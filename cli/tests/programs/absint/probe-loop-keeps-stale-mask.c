// expect: FALSE
// With key 3 and the choices 0 1 0 0 the slot becomes 4; UBSan reports the index, and CBMC finds it.
unsigned __VERIFIER_nondet_uint(void);
_Bool __VERIFIER_nondet_bool(void);
static int moved[4];

int main(void) {
  unsigned key, slot;
  for (;;) {
    key = __VERIFIER_nondet_uint();
    slot = key & 15;
    if (__VERIFIER_nondet_bool()) goto found;
    while (__VERIFIER_nondet_bool()) {
      if (__VERIFIER_nondet_bool()) goto next;
      slot = (slot + 1) & 15;
    }
    break;
  next:;
  }
found:
  if (slot != (key & 15)) moved[slot] = 1;
}
