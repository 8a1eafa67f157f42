using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Medallion.Threading;

namespace Gossip.DistributedLock;

/// <summary>Accepts any name, as the stock providers do. One that <see cref="IGossipLocks"/> cannot take is hashed.</summary>
sealed class LockProvider(IGossipLocks locks, TimeProvider time) : IDistributedLockProvider
{
    /// <summary>Hosts that hash at different lengths would not exclude each other, so this must never change.</summary>
    const int MaxName = 1024;

    public IDistributedLock CreateLock(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var isValid = name.Length is > 0 and <= MaxName && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name)) == name;
        return new ClusterLock(locks, time, isValid ? name : Hash(name));
    }

    static string Hash(string name) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));
}
