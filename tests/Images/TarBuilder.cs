using System.Text;

namespace Gossip.Tests.Images;

/// <summary>Writes a tar archive in memory, also a malformed one. Each character of a name is one byte.</summary>
sealed class TarBuilder
{
    public const long Time = 1_700_000_000;

    readonly MemoryStream archive = new();

    /// <param name="mode">In octal.</param>
    public TarBuilder File(string name, string content = "", string mode = "644", long user = 0, long group = 0) =>
        File(name, Encoding.UTF8.GetBytes(content), mode, user, group);

    public TarBuilder File(string name, byte[] content, string mode = "644", long user = 0, long group = 0) =>
        Entry('0', name, content, mode, user, group);

    public TarBuilder Directory(string name, string mode = "755", long user = 0, long group = 0) => Entry('5', name, [], mode, user, group);

    public TarBuilder Symlink(string name, string target) => Entry('2', name, [], "777", target: target);

    public TarBuilder HardLink(string name, string target) => Entry('1', name, [], target: target);

    /// <param name="type">3 for a character device, and 4 for a block device.</param>
    public TarBuilder Device(string name, char type, long major, long minor) => Entry(type, name, [], edit: header =>
    {
        Number(header.AsSpan(329, 8), major);
        Number(header.AsSpan(337, 8), minor);
    });

    /// <summary>Records for the next entry.</summary>
    public TarBuilder Pax(params (string Key, string Value)[] records) => Entry('x', "pax", Encoding.Latin1.GetBytes(string.Concat(
        from record in records
        let text = $" {record.Key}={record.Value}\n"
        select Enumerable.Range(text.Length + 1, 9).First(length => $"{length}".Length + text.Length == length) + text)));

    /// <param name="edit">Changes the header before its checksum is set.</param>
    public TarBuilder Entry(
        char type, string name, byte[] content, string mode = "644", long user = 0, long group = 0, string target = "",
        Action<byte[]>? edit = null)
    {
        if (name.Length > 100) Entry('L', "long", Encoding.Latin1.GetBytes(name + '\0'));
        if (target.Length > 100) Entry('K', "long", Encoding.Latin1.GetBytes(target + '\0'));
        var header = new byte[512];
        Encoding.Latin1.GetBytes(name.AsSpan(0, Math.Min(name.Length, 100)), header);
        Encoding.Latin1.GetBytes(target.AsSpan(0, Math.Min(target.Length, 100)), header.AsSpan(157));
        Number(header.AsSpan(100, 8), Convert.ToInt32(mode, 8));
        Number(header.AsSpan(108, 8), user);
        Number(header.AsSpan(116, 8), group);
        Number(header.AsSpan(124, 12), content.Length);
        Number(header.AsSpan(136, 12), Time);
        header[156] = (byte)type;
        "ustar\000"u8.CopyTo(header.AsSpan(257));
        edit?.Invoke(header);
        SetChecksum(header);
        archive.Write(header);
        archive.Write(content);
        archive.Write(new byte[-content.Length & 511]);
        return this;
    }

    public byte[] ToArray(bool endBlocks = true) => [.. archive.ToArray(), .. new byte[endBlocks ? 1024 : 0]];

    /// <summary>In octal if it fits, else in base 256.</summary>
    public static void Number(Span<byte> field, long value)
    {
        if (value >= 0 && value < 1L << (3 * (field.Length - 1)))
        {
            Encoding.ASCII.GetBytes(Convert.ToString(value, 8).PadLeft(field.Length - 1, '0') + '\0', field);
            return;
        }
        for (var i = field.Length - 1; i >= 0; i--, value >>= 8) field[i] = (byte)value;
        field[0] |= 0x80;
    }

    public static void SetChecksum(Span<byte> header)
    {
        header.Slice(148, 8).Fill((byte)' ');
        Number(header.Slice(148, 7), header[..512].ToArray().Sum(value => value));
    }
}
