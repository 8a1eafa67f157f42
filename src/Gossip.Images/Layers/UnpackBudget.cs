using System.Globalization;

namespace Gossip.Images.Layers;

/// <summary>Counts what an image unpacks to, starting with its lower layers, and stops it at a limit or when it is cancelled.</summary>
sealed class UnpackBudget(ImageOptions limits, long bytes, long files, CancellationToken cancel)
{
    public long Bytes => bytes;
    public long Files => files;

    public void AddBytes(long count)
    {
        cancel.ThrowIfCancellationRequested();
        if ((bytes += count) > limits.MaxUnpackedBytes) throw Exceeded(limits.MaxUnpackedBytes, "bytes");
    }

    public void AddFile()
    {
        cancel.ThrowIfCancellationRequested();
        if (++files > limits.MaxFiles) throw Exceeded(limits.MaxFiles, "files");
    }

    public static InvalidDataException Exceeded(long limit, string unit) =>
        new(string.Create(CultureInfo.InvariantCulture, $"the image is over the limit of {limit:N0} {unit}. Make it smaller"));
}
