using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A device of the node, by its path.</summary>
sealed record Device(Entry Entry, string Source, string Path, string Access);

/// <summary>The devices that a service asks for: by path, or GPUs, which the scheduler assigns.</summary>
static class Devices
{
    public static IEnumerable<Device> ByPath(Service service, Diagnostics diagnostics)
    {
        foreach (var item in service["devices"].Items.Where(item => !IsGpuName(item)))
        {
            var (source, access) = (item["source"].Text ?? "", item["permissions"].Text ?? "rwm");
            if (source is not ['/', ..]) diagnostics.Error(item, "must be a path such as /dev/ttyUSB0, or a GPU such as nvidia.com/gpu=0");
            else if (access.Length is 0 or > 3 || access.AsSpan().ContainsAnyExcept("rwm"))
                diagnostics.Error(item, $"has the permissions '{access}': use some of the letters rwm");
            else yield return new Device(item, source, item["target"].Text ?? source, access);
        }
    }

    /// <summary>Null if it asks for none.</summary>
    public static int? Gpus(Service service, Diagnostics diagnostics)
    {
        var requests = service.Deploy["resources"]["reservations"]["devices"].Items
            .Concat(service["gpus"].List ?? (service["gpus"].IsSet ? [service["gpus"]] : []))
            .Concat(service["devices"].Items.Where(IsGpuName));
        var total = 0;
        foreach (var request in requests)
        {
            if (request["capabilities"].Texts.Contains("tpu")) diagnostics.Error(request, "is not supported: only GPUs can be reserved");
            var count = Scalars.Count(request["count"].Text ?? "");
            total += Math.Min(count ?? Math.Max(1, request["device_ids"].Items.Count), 64);
            if (count is null)
                diagnostics.Warn(request, "gets GPUs that the scheduler chooses, and one in place of all: set 'count' for more");
        }
        return total > 0 ? total : null;
    }

    static bool IsGpuName(Entry device) =>
        device["source"].Text is { } name and not ['/', ..] && name.Contains("/gpu=", StringComparison.Ordinal);
}
