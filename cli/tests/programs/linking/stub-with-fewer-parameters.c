// expect: UNKNOWN
// run: --link-as-goto-cc --function harness
// output: disagrees with the type
int receive(int port);
int deliver(int port) { return port > 0; }
void harness(void) { __CPROVER_assert(receive(7) == 1, "delivered"); }
