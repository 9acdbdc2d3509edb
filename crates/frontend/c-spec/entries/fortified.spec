# SPDX-License-Identifier: Apache-2.0
# The names that glibc's headers call in place of those in the source.

# With _FORTIFY_SOURCE. The further arguments are a level of checking and the size that the compiler
# knows, which the checks of the plain function cover.
alias __memcpy_chk(to, from, size, _) = memcpy(to, from, size)
alias __memmove_chk(to, from, size, _) = memmove(to, from, size)
alias __mempcpy_chk(to, from, size, _) = mempcpy(to, from, size)
alias __strncpy_chk(to, from, size, _) = strncpy(to, from, size)
alias __stpncpy_chk(to, from, size, _) = stpncpy(to, from, size)
alias __strncat_chk(to, from, size, _) = strncat(to, from, size)
alias __strlcpy_chk(to, from, size, _) = strlcpy(to, from, size)
alias __strlcat_chk(to, from, size, _) = strlcat(to, from, size)
alias __wmemcpy_chk(to, from, size, _) = wmemcpy(to, from, size)
alias __wmemmove_chk(to, from, size, _) = wmemmove(to, from, size)
alias __wmempcpy_chk(to, from, size, _) = wmempcpy(to, from, size)
alias __wcsncpy_chk(to, from, size, _) = wcsncpy(to, from, size)
alias __wcpncpy_chk(to, from, size, _) = wcpncpy(to, from, size)
alias __wcsncat_chk(to, from, size, _) = wcsncat(to, from, size)
alias __wcslcpy_chk(to, from, size, _) = wcslcpy(to, from, size)
alias __wcslcat_chk(to, from, size, _) = wcslcat(to, from, size)
alias __mbstowcs_chk(to, from, size, _) = mbstowcs(to, from, size)
alias __wcstombs_chk(to, from, size, _) = wcstombs(to, from, size)
alias __memset_chk(to, value, size, _) = memset(to, value, size)
alias __memset_explicit_chk(to, value, size, _) = memset(to, value, size)
alias __wmemset_chk(to, value, size, _) = wmemset(to, value, size)
alias __strcpy_chk(to, from, _) = strcpy(to, from)
alias __stpcpy_chk(to, from, _) = stpcpy(to, from)
alias __strcat_chk(to, from, _) = strcat(to, from)
alias __wcscpy_chk(to, from, _) = wcscpy(to, from)
alias __wcpcpy_chk(to, from, _) = wcpcpy(to, from)
alias __wcscat_chk(to, from, _) = wcscat(to, from)
alias __explicit_bzero_chk(buffer, size, _) = explicit_bzero(buffer, size)
alias __getcwd_chk(buffer, size, _) = getcwd(buffer, size)
alias __gethostname_chk(buffer, size, _) = gethostname(buffer, size)
alias __getdomainname_chk(buffer, size, _) = getdomainname(buffer, size)
alias __getlogin_r_chk(buffer, size, _) = getlogin_r(buffer, size)
alias __read_chk(file, buffer, size, _) = read(file, buffer, size)
alias __ttyname_r_chk(file, buffer, size, _) = ttyname_r(file, buffer, size)
alias __ptsname_r_chk(file, buffer, size, _) = ptsname_r(file, buffer, size)
alias __pread_chk(file, buffer, size, offset, _) = pread(file, buffer, size, offset)
alias __pread64_chk(file, buffer, size, offset, _) = pread(file, buffer, size, offset)
alias __readlink_chk(path, buffer, size, _) = readlink(path, buffer, size)
alias __readlinkat_chk(directory, path, buffer, size, _) =
    readlinkat(directory, path, buffer, size)
alias __realpath_chk(path, resolved, _) = realpath(path, resolved)
alias __getwd_chk(buffer, _) = getwd(buffer)
alias __gets_chk(buffer, _) = gets(buffer)
alias __confstr_chk(name, text, size, _) = confstr(name, text, size)
alias __getgroups_chk(count, groups, _) = getgroups(count, groups)
alias __recv_chk(socket, buffer, size, _, flags) = recv(socket, buffer, size, flags)
alias __recvfrom_chk(socket, buffer, size, _, flags, address, length) =
    recvfrom(socket, buffer, size, flags, address, length)
alias __poll_chk(files, count, timeout, _) = poll(files, count, timeout)
alias __ppoll_chk(files, count, timeout, mask, _) = ppoll(files, count, timeout, mask)
alias __fgets_chk(line, _, size, stream) = fgets(line, size, stream)
alias __fgets_unlocked_chk(line, _, size, stream) = fgets(line, size, stream)
alias __fgetws_chk(line, _, size, stream) = fgetws(line, size, stream)
alias __fgetws_unlocked_chk(line, _, size, stream) = fgetws(line, size, stream)
alias __fread_chk(buffer, _, size, count, stream) = fread(buffer, size, count, stream)
alias __fread_unlocked_chk(buffer, _, size, count, stream) = fread(buffer, size, count, stream)
alias __printf_chk(_, format, ...) = printf(format, ...)
alias __wprintf_chk(_, format, ...) = wprintf(format, ...)
alias __fprintf_chk(to, _, format, ...) = fprintf(to, format, ...)
alias __fwprintf_chk(to, _, format, ...) = fwprintf(to, format, ...)
alias __dprintf_chk(to, _, format, ...) = dprintf(to, format, ...)
alias __asprintf_chk(to, _, format, ...) = asprintf(to, format, ...)
alias __syslog_chk(to, _, format, ...) = syslog(to, format, ...)
alias __sprintf_chk(text, _, _, format, ...) = sprintf(text, format, ...)
alias __snprintf_chk(text, size, _, _, format, ...) = snprintf(text, size, format, ...)
alias __swprintf_chk(text, size, _, _, format, ...) = swprintf(text, size, format, ...)
alias __vprintf_chk(_, format, arguments) = vprintf(format, arguments)
alias __vwprintf_chk(_, format, arguments) = vwprintf(format, arguments)
alias __vfprintf_chk(to, _, format, arguments) = vfprintf(to, format, arguments)
alias __vfwprintf_chk(to, _, format, arguments) = vfwprintf(to, format, arguments)
alias __vdprintf_chk(to, _, format, arguments) = vdprintf(to, format, arguments)
alias __vasprintf_chk(to, _, format, arguments) = vasprintf(to, format, arguments)
alias __vsyslog_chk(to, _, format, arguments) = vsyslog(to, format, arguments)
alias __vsprintf_chk(text, _, _, format, arguments) = vsprintf(text, format, arguments)
alias __vsnprintf_chk(text, size, _, _, format, arguments) =
    vsnprintf(text, size, format, arguments)
alias __vswprintf_chk(text, size, _, _, format, arguments) =
    vswprintf(text, size, format, arguments)
alias __wctomb_chk(text, wide, _) = wctomb(text, wide)
alias __wcrtomb_chk(text, wide, state, _) = wcrtomb(text, wide, state)
alias __mbsrtowcs_chk(to, from, count, state, _) = mbsrtowcs(to, from, count, state)
alias __wcsrtombs_chk(to, from, count, state, _) = wcsrtombs(to, from, count, state)
alias __mbsnrtowcs_chk(to, from, limit, count, state, _) =
    mbsnrtowcs(to, from, limit, count, state)
alias __wcsnrtombs_chk(to, from, limit, count, state, _) =
    wcsnrtombs(to, from, limit, count, state)
alias __open_2(path, flags) = open(path, flags)
alias __open64_2(path, flags) = open(path, flags)
alias __openat_2(directory, path, flags) = openat(directory, path, flags)
alias __openat64_2(directory, path, flags) = openat(directory, path, flags)
alias __mq_open_2(name, flags) = mq_open(name, flags)

# For the conversions of C99 and C23
alias __isoc99_scanf, __isoc23_scanf = scanf
alias __isoc99_fscanf, __isoc23_fscanf = fscanf
alias __isoc99_sscanf, __isoc23_sscanf = sscanf
alias __isoc99_vscanf, __isoc23_vscanf = vscanf
alias __isoc99_vfscanf, __isoc23_vfscanf = vfscanf
alias __isoc99_vsscanf, __isoc23_vsscanf = vsscanf
alias __isoc99_wscanf, __isoc23_wscanf = wscanf
alias __isoc99_fwscanf, __isoc23_fwscanf = fwscanf
alias __isoc99_swscanf, __isoc23_swscanf = swscanf
alias __isoc99_vwscanf, __isoc23_vwscanf = vwscanf
alias __isoc99_vfwscanf, __isoc23_vfwscanf = vfwscanf
alias __isoc99_vswscanf, __isoc23_vswscanf = vswscanf
alias __isoc23_strtol = strtol
alias __isoc23_strtoll = strtoll
alias __isoc23_strtoul = strtoul
alias __isoc23_strtoull = strtoull
alias __isoc23_strtoimax = strtoimax
alias __isoc23_strtoumax = strtoumax
alias __isoc23_strtol_l = strtol_l
alias __isoc23_strtoll_l = strtoll_l
alias __isoc23_strtoul_l = strtoul_l
alias __isoc23_strtoull_l = strtoull_l
alias __isoc23_wcstol = wcstol
alias __isoc23_wcstoll = wcstoll
alias __isoc23_wcstoul = wcstoul
alias __isoc23_wcstoull = wcstoull
alias __isoc23_wcstoimax = wcstoimax
alias __isoc23_wcstoumax = wcstoumax
alias __isoc23_wcstol_l = wcstol_l
alias __isoc23_wcstoll_l = wcstoll_l
alias __isoc23_wcstoul_l = wcstoul_l
alias __isoc23_wcstoull_l = wcstoull_l
