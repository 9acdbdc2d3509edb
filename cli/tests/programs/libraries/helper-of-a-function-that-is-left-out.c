// expect: UNKNOWN
// output: may the proof leave out `codec_run`, which the driver cannot call?
// The function that is left out is short, but only it leads to most of the code.
struct codec { int level, mode; };

static void expand(int level, char *out) {
  out[0] = 1;
  out[1] = 2;
  out[level] = 3;
}

static void (*const methods[])(int, char *) = {expand};

void codec_init(struct codec *codec) {
  codec->level = 0;
  codec->mode = 0;
}

int codec_level(const struct codec *codec) { return codec->level; }
int codec_mode(const struct codec *codec) { return codec->mode; }
void codec_run(struct codec *codec, char *out, ...) { methods[0](codec->level, out); }
