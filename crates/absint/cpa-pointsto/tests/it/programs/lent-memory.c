// The library may write the buffer of a memory stream at any time, but no other object.
typedef struct _IO_FILE FILE;
FILE *fmemopen(void *, size_t, const char *);
static char buffer[16];
int main(void) {
  int counts[4] = {0}, indices[1] = {3};
  FILE *stream = fmemopen(buffer, sizeof buffer, "w");
  if (!stream) return 0;
  buffer[0] = 0;
  counts[buffer[0]] = 1; // ALARM
  counts[indices[0]] = 1;
  fmemopen(buffer, sizeof buffer + 1, "w"); // ALARM
  return 0;
}
