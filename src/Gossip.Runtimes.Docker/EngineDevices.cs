using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>Asks an engine for the devices that a container was assigned, and for no others.</summary>
static class EngineDevices
{
    /// <summary>Where NVIDIA's runtime is the engine's default, this passes whichever GPUs an image or a manifest names in it.</summary>
    const string Visible = "NVIDIA_VISIBLE_DEVICES";

    /// <param name="report">Takes the reason and message of an event.</param>
    public static async Task AddAsync(
        CreateContainerParameters recipe, ContainerStart start, ImageInspectResponse image, Engine engine, PodPolicy policy,
        Action<string, string> report, CancellationToken cancel)
    {
        if (start.Devices is not { } devices) return;
        var names = CdiDevices.Find(devices, policy.CdiDirectories, problem => report(CdiDevices.NotPassed, problem)).Names;
        if (!names.IsEmpty && !await HasCdiAsync(engine, cancel).ConfigureAwait(false))
        {
            report(CdiDevices.NotPassed, "the engine lacks CDI: use Podman 5.4 or later, or Docker 25 or later with CDI enabled");
            names = [];
        }
        if (!names.IsEmpty) recipe.HostConfig!.DeviceRequests = [new DeviceRequest { Driver = "cdi", DeviceIDs = [.. names] }];

        if (recipe.HostConfig!.Privileged || !(Recipe.Sets(image, Visible) || start.Environment.Any(one => one.Key == Visible))) return;
        var own = names.IsEmpty ? string.Join(',', devices.Where(device => device.Kind == "gpu").Select(device => device.Number)) : "";
        recipe.Env =
        [
            .. (recipe.Env ?? []).Where(entry => !entry.StartsWith($"{Visible}=", StringComparison.Ordinal)),
            $"{Visible}={(own.Length > 0 ? own : "void")}",
        ];
    }

    /// <summary>An older Podman would ignore the request without a word.</summary>
    static async Task<bool> HasCdiAsync(Engine engine, CancellationToken cancel)
    {
        if (!(await engine.VersionAsync(cancel).ConfigureAwait(false)).IsPodman)
            return (await engine.InfoAsync(cancel).ConfigureAwait(false))["CDISpecDirs"].Items.Length > 0;
        var podman = await engine.AskAsync(token => engine.Client.System.GetVersionAsync(token), cancel).ConfigureAwait(false);
        return System.Version.TryParse(podman.Version?.Split('-')[0], out var release) && release >= new System.Version(5, 4);
    }
}
