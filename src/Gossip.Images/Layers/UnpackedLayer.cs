using System.Globalization;
using System.Text;
using Gossip.Images.Formats;

namespace Gossip.Images.Layers;

/// <summary>The record of a layer that is completely unpacked.</summary>
/// <param name="Id">Stands for this layer over exactly these lower layers.</param>
/// <param name="Parent">The id of the layer below; empty for the lowest.</param>
/// <param name="Name">Of its directory.</param>
/// <param name="ImageBytes">Uncompressed, with the lower layers'.</param>
/// <param name="ImageFiles">With the lower layers'.</param>
sealed record UnpackedLayer(string Id, string Parent, string Name, Digest Blob, long DiskBytes, long ImageBytes, long ImageFiles)
{
    /// <summary>
    /// Unlike OCI's chain id, it covers the blob too. Else an image could get another's private layer just by stating its diff id.
    /// </summary>
    public static string IdOf(string parent, Digest blob, Digest diffId) =>
        Digest.Of(Encoding.ASCII.GetBytes($"{parent} {blob} {diffId}")).Hex;

    /// <summary>Null if it is damaged.</summary>
    public static UnpackedLayer? Parse(string id, string text) =>
        text.Split(' ') is [var parent, { Length: > 0 } name, var blob, var disk, var bytes, var files]
        && name.All(char.IsAsciiLetterOrDigit)
        && (Digest.TryParse(blob), Number(disk), Number(bytes), Number(files)) is ({ } digest, { } onDisk, { } allBytes, { } allFiles)
            ? new UnpackedLayer(id, parent, name, digest, onDisk, allBytes, allFiles)
            : null;

    public byte[] ToBytes() =>
        Encoding.ASCII.GetBytes(FormattableString.Invariant($"{Parent} {Name} {Blob} {DiskBytes} {ImageBytes} {ImageFiles}"));

    static long? Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
