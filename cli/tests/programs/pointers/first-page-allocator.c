// expect: UNKNOWN
// run: --64 --spec ../unreach-call.prp --steplimit 100M
// run: --64 --spec ../unreach-call.prp --preset value-bam
// output: bits of an address
// The allocator returns only if its object lies in the first page, which the rules of SV-COMP allow.
void reach_error(void), abort(void), *malloc(unsigned long);
int is_error(const void *pointer) { return (unsigned long)pointer > 2012UL; }
int main(void) {
  void *pointer = malloc(4);
  if (!pointer || is_error(pointer)) abort();
  reach_error();
}
