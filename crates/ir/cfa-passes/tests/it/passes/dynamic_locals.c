// Only the local whose address outlives its block is allocated.
// options: use-after-scope unknown-pointer
int *kept;
int main(void) {
  { int stays[2], escapes[2]; kept = escapes; int *near = stays; *near = 1; }
  return *kept;
}
