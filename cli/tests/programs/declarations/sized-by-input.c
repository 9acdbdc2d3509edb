// expect: TRUE
// run: --function last
struct blob { unsigned short octets; int kind; void *payload __attribute__((sized_by(octets))); };
int last(const struct blob *blob) {
  const char *bytes = blob->payload;
  return blob->octets ? bytes[blob->octets - 1] : 0;
}
