// expect: FALSE
int main(void) {
  char reply[4] = {0};
  __CPROVER_havoc_object(reply + 2);
  __CPROVER_assert(reply[0] == 0, "");
}
