// expect: TRUE
/* `value` must not be NULL. */
int forbidden(const int *value) { return *value; }
/* Neither `first` nor `second` may be NULL. */
int neither(const int *first, const int *second) { return *first < *second; }
/* Looks at `text`. Returns NULL if it is empty. The result may be NULL. */
const char *result(const char *text) { return *text ? text : 0; }
/** @param text a NULL-terminated string with an optional sign
 *  @return the text, or NULL */
const char *terminated(const char *text) { return *text ? text : 0; }
/* If value is NULL, the behaviour is undefined. */
int undefined(const int *value) { return *value; }
struct user {
  const char *name; /* NULL-terminated; not optional, never NULL */
};
int initial(const struct user *user) { return user->name[0]; }
