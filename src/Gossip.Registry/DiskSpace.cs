using Gossip.Images;
using Microsoft.AspNetCore.Http;

namespace Gossip.Registry;

/// <summary>Keeps pushes from filling the disk that the node's log and its pods are on.</summary>
/// <param name="measure">The free and the total bytes of the disk that a directory is on.</param>
sealed class DiskSpace(Func<string, (long Free, long Total)> measure)
{
    /// <summary>Well above the 10 % or 1 GiB at which the node reports disk pressure and evicts pods.</summary>
    const long ReserveBytes = 2L << 30, ReservePercent = 15;

    public static DiskSpace OfThisMachine { get; } = new(directory =>
    {
        var disk = Images.Storage.DiskSpace.Of(directory);
        return (disk.Available, disk.Capacity);
    });

    /// <summary>Null if these bytes fit, if need be after unused pulled images were removed.</summary>
    public async ValueTask<RegistryError?> RefuseAsync(ImageService images, long bytes, CancellationToken cancel)
    {
        var (free, total) = measure(images.Directory);
        var reserve = Math.Min(ReserveBytes, total / 100 * ReservePercent);
        if (free - bytes >= reserve) return null;
        await images.CollectAsync(bytes + reserve, cancel);
        if ((free = measure(images.Directory).Free) - bytes >= reserve) return null;
        // Not 507: Docker retries a 5xx, and does not show its message.
        return RegistryError.Denied(
            $"the node's disk has {free >> 20} MiB free, and a push must leave {reserve >> 20} MiB: "
            + "free some space, remove images with 'gossip image remove IMAGE', or push to another node",
            StatusCodes.Status413PayloadTooLarge);
    }
}
