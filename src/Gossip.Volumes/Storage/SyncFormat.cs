using System.Text;
using Gossip.Images.Layers;

namespace Gossip.Volumes.Storage;

/// <summary>The steps of one pass of a <see cref="VolumeSender"/>. Names are in the directory that was entered last.</summary>
enum SyncStep : byte
{
    /// <summary>The pass is complete.</summary>
    End,

    /// <summary>Name. The directory is created if it is missing.</summary>
    Enter,

    /// <summary>Attributes of the directory.</summary>
    Leave,

    /// <summary>Name.</summary>
    Remove,

    /// <summary>Name and size. The file is created if it is missing.</summary>
    Open,

    /// <summary>Offset and bytes.</summary>
    Write,

    /// <summary>Offset and length.</summary>
    Zero,

    /// <summary>Attributes of the file.</summary>
    Close,

    /// <summary>Name, and the path of a file that was sent earlier.</summary>
    HardLink,

    /// <summary>Name, type, link target, device and attributes of a symbolic link, pipe, socket or device.</summary>
    Special,
}

static class SyncFormat
{
    /// <summary>The request for a pass has it true, and the last request false.</summary>
    public const string Pass = "pass";

    public static Encoding Names => Encoding.Latin1;

    public static byte[] AttributesOf(SourceEntry entry)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Names);
        var status = entry.Status;
        foreach (var number in (ReadOnlySpan<long>)[
            status.Permissions, status.User, status.Group, status.Modified.Seconds, status.Modified.Nanoseconds, entry.Extended.Count])
            writer.Write7BitEncodedInt64(number);
        foreach (var (name, value) in entry.Extended)
        {
            writer.Write(name);
            writer.Write(Names.GetString(value));
        }
        return bytes.ToArray();
    }

    public static Attributes ReadAttributes(BinaryReader reader) => new(
        (uint)reader.Read7BitEncodedInt64(), (uint)reader.Read7BitEncodedInt64(), (uint)reader.Read7BitEncodedInt64(),
        new UnixTime(reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64()),
        [.. Enumerable.Range(0, (int)reader.Read7BitEncodedInt64())
            .Select(_ => (reader.ReadString(), Names.GetBytes(reader.ReadString())))]);
}
