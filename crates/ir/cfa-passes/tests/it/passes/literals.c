// "b" may be the end of "ab", but "c" may not.
int may, never;
int main(void) { char *ab = "ab", *b = "b", *c = "c"; may = ab + 1 == b; never = ab + 1 == c; }
