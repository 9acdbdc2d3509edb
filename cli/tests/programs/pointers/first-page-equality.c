// expect: UNKNOWN
// run: --64 --spec ../unreach-call.prp --preset predicate
// output: bits of an address
// The address passes through memory, and the number through a parameter.
void reach_error(void), *malloc(unsigned long);
int variable;
int is_at(unsigned long *address, unsigned long number) { return *address == number; }
int main(void) {
  unsigned long *address = malloc(sizeof *address);
  *address = (unsigned long)&variable + 4;
  if (is_at(address, 20)) reach_error();
}
