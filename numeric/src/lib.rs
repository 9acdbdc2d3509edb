// SPDX-License-Identifier: Apache-2.0
//! Numeric foundations shared by the analyses.
