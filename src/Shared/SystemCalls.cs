using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Gossip;

/// <summary>The C library's functions that several files call. One with a single caller is declared there.</summary>
/// <remarks>Flags differ between systems and architectures, so the callers choose them. Paths given as bytes end with a zero.</remarks>
static unsafe partial class SystemCalls
{
    public static byte[] CString(string path) => Encoding.UTF8.GetBytes(path + '\0');

    [LibraryImport("libc")]
    public static partial uint geteuid();

    [LibraryImport("libc")]
    public static partial uint getegid();

    [LibraryImport("libc", SetLastError = true)]
    public static partial int kill(int process, int signal);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int open(string path, int flags);

    /// <summary>Leaves the last error alone, so that a caller can clean up before it reports a failure.</summary>
    [LibraryImport("libc")]
    public static partial int close(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint read(int descriptor, Span<byte> buffer, nint count);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint write(int descriptor, ReadOnlySpan<byte> buffer, nint count);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    public static partial long lseek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int openat(int directory, ReadOnlySpan<byte> path, int flags, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint readlinkat(int directory, ReadOnlySpan<byte> path, Span<byte> target, nint size);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fchownat(int directory, ReadOnlySpan<byte> path, uint user, uint group, int flags);

    /// <param name="times">Seconds and nanoseconds of the last access, and then of the last change.</param>
    [LibraryImport("libc", SetLastError = true)]
    public static partial int utimensat(int directory, ReadOnlySpan<byte> path, ReadOnlySpan<nint> times, int flags);

    /// <param name="status">256 bytes.</param>
    [LibraryImport("libc", SetLastError = true)]
    public static partial int statx(int directory, ReadOnlySpan<byte> path, int flags, uint mask, Span<byte> status);

    /// <summary>Linux only, where variadic integers are passed like fixed ones.</summary>
    [LibraryImport("libc", SetLastError = true)]
    public static partial nint syscall(nint number, nint first, nint second, nint third, nint fourth);

    public static int ioctl<T>(SafeHandle file, nuint request, Span<T> argument) where T : unmanaged
    {
        fixed (T* pointer = argument) return ioctl(file, request, pointer, 0, 0, 0, 0, 0, pointer);
    }

    // ioctl is variadic, which P/Invoke cannot express. Apple silicon reads variadic arguments from the stack, after eight registers;
    // other platforms read the third register. So the buffer is passed in both places.
    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(
        SafeHandle file, nuint request, void* argument, nint x3, nint x4, nint x5, nint x6, nint x7, void* onStack);
}
