// expect: UNKNOWN
// run: --64
// run: --64 --undefined-functions skip
// output: _Lengthof
int main(void) {
  int squares[4];
  for (unsigned i = 0; i < _Lengthof(squares); i++) squares[i] = i * i;
}
