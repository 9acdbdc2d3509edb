// expect: UNKNOWN
// run: --steplimit 1G
// output: does `decode` require `used != 0`?
// output: does `tagged` require `error != 0`?
// output: does `beside` require `second != 0`?
// output: does `tested` require `count != 0`?
// output: does `run` require `hooks->end != 0`?
// no-output: require `in != 0`
// no-output: require `first != 0`
// no-output: require `hooks->step != 0`
/* Decodes `in`. `used` receives the length in bytes;
 * it may be NULL if the caller does not care. */
int decode(const int *in, int *used) { return *used = *in; }
/** @param[in] in a number with an optional sign
 *  @param[out] error the reason, or NULL
 *  @return the number */
int tagged(const int *in, int *error) { return *error = *in; }
int beside(const int *first, // required
           const int *second /* optional */) { return *first < *second; }
// If count is not NULL, it is cleared.
void tested(int *count) { *count = 0; }
struct hooks {
  void (*step)(void); /* required */
  void (*end)(void);  /* optional, may be NULL */
};
void run(const struct hooks *hooks) { hooks->step(), hooks->end(); }
