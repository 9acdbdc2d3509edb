// SPDX-License-Identifier: Apache-2.0
// The probe recognises musl by the name of this header.
