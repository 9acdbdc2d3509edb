// expect: TRUE
// run: --nondet-static-exclude kept
// output: is satisfied
int kept = 3, other = 4;
int main(void) {
  __CPROVER_assert(kept == 3, "");
  __CPROVER_cover(other == 5);
}
