using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Gossip.Core.Ports;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Node.Store;

/// <summary>
/// The content of a data directory's lock file: a hash of the machine's boot and of this very file, and then the ids of the processes
/// that have locked it without releasing it. It needs no fsync, because it means nothing after a reboot.
/// </summary>
static class ProcessRecord
{
    const int HeadSize = SHA256.HashSizeInBytes, MaxSize = HeadSize + ((ProcessHistory.MaxCrashed + 1) * sizeof(uint));

    /// <summary>Adds this process to a file that it has locked. Null if the file cannot be told from a copy.</summary>
    public static ProcessHistory? Append(SafeFileHandle file, string bootId)
    {
        if (bootId.Length == 0 || Posix.InodeOf(file) is not { } inode) return null;
        var head = SHA256.HashData([.. Encoding.UTF8.GetBytes(bootId), .. inode]);
        Span<byte> stored = stackalloc byte[MaxSize];
        stored = stored[..RandomAccess.Read(file, stored, 0)];
        var crashed = stored.StartsWith(head) ? MemoryMarshal.Cast<byte, uint>(stored[HeadSize..]) : [];
        if (crashed.Length > ProcessHistory.MaxCrashed) crashed = crashed[1..];

        // Emptied first, so that the ids of a copied file never follow this file's hash.
        RandomAccess.SetLength(file, 0);
        var id = RandomNumberGenerator.GetBytes(sizeof(uint));
        byte[] record = [.. head, .. MemoryMarshal.AsBytes(crashed), .. id];
        RandomAccess.Write(file, record, 0);
        return new ProcessHistory(BitConverter.ToUInt32(id), [.. crashed]);
    }
}
