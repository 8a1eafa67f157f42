using System.Buffers;

namespace Gossip.AspNetCore;

/// <summary>What this host has taken from its server's body to forward it. A request that is handed back needs that again.</summary>
sealed class SentBody
{
    ArrayBufferWriter<byte>? copy;
    bool isKeeping;

    public bool IsLost { get; private set; }

    public ReadOnlyMemory<byte> Kept => copy?.WrittenMemory ?? default;

    /// <summary>The other host may hand the request back.</summary>
    public void Keep() => isKeeping = true;

    public void Add(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        IsLost |= !isKeeping || Kept.Length + bytes.Length > HandBack.MaxKeptBytes;
        if (IsLost) copy = null;
        else (copy ??= new()).Write(bytes);
    }
}
