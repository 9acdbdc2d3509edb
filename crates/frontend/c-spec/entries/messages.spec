# SPDX-License-Identifier: Apache-2.0
# <syslog.h>, <fmtmsg.h>, <err.h>, <error.h> and <execinfo.h>.

openlog(name, options, facility): reads string name?; keeps readable string name?;
    changes descriptors
closelog(): changes descriptors
setlogmask(mask):
syslog(priority, format, ...): prints format; sets tzname; sets timezone; sets daylight
vsyslog(priority, format, arguments): prints format; sets tzname; sets timezone; sets daylight
fmtmsg(class, label, severity, text, action, tag): reads string label?; reads string text?;
    reads string action?; reads string tag?

warn, warnx(format, ...): when format != 0 { prints format }
vwarn, vwarnx(format, arguments): when format != 0 { prints format }
err, errx(status, format, ...): exits; when format != 0 { prints format }
verr, verrx(status, format, arguments): exits; when format != 0 { prints format }
error(status, error, format, ...): prints format; sets error_message_count;
    when status != 0 { exits }
# With `error_one_per_line`, a repeated message returns whatever the status is.
error_at_line(status, error, file, line, format, ...): reads string file?; prints format;
    sets error_message_count;
    when status != 0 { unsupported "an exit that depends on earlier messages" }

backtrace(addresses, count): writes addresses[count]; returns 0 or 1..count
backtrace_symbols(addresses, count): reads addresses[count]; returns any
backtrace_symbols_fd(addresses, count, file): reads addresses[count]
