// SPDX-License-Identifier: Apache-2.0
// Writes the sample of unadf: the image of a floppy disk that holds one empty folder.
#include "adflib.h"

int main(int argc, char **argv) {
  if (argc != 2) return 2;
  adfEnvInitDefault();
  struct Device *device = adfCreateDumpDevice(argv[1], 80, 2, 11);
  if (!device || adfCreateFlop(device, "sample", 0) != RC_OK) return 1;
  struct Volume *volume = adfMount(device, 0, FALSE);
  if (!volume || adfCreateDir(volume, volume->curDirPtr, "notes") != RC_OK) return 1;
  adfUnMount(volume);
  adfUnMountDev(device);
  return 0;
}
