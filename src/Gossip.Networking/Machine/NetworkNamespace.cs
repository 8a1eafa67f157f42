using System.Runtime.InteropServices;

namespace Gossip.Networking.Machine;

static partial class NetworkNamespace
{
    const int NewNetwork = 0x40000000; // CLONE_NEWNET

    /// <summary>Moves the calling thread into the namespace that the file names.</summary>
    /// <returns>0, or -1 with the last error set.</returns>
    public static int Enter(SafeHandle file) => setns(file, NewNetwork);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setns(SafeHandle file, int type);
}
