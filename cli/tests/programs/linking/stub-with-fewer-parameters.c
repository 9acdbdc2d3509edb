// expect: TRUE
// run: --64 --link-as-goto-cc --function harness
// Not ISO C, but goto-cc links it and CBMC 6.6 proves it. A stub of FreeRTOS-Plus-TCP has fallen behind its prototype in this way.
int receive(int port);
int deliver(int port) { return port > 0; }
void harness(void) { __CPROVER_assert(receive(7) == 1, "delivered"); }
