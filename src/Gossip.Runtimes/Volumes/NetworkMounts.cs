using Gossip.Core.Templates;

namespace Gossip.Runtimes.Volumes;

/// <summary>Folders of file servers, mounted by the system's own tool, which knows the protocol's versions and options.</summary>
static class NetworkMounts
{
    /// <summary>A server that is away answers nothing, and mount(8) would wait for minutes.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <exception cref="IOException">It cannot be had now.</exception>
    public static void Mount(NfsVolume share, string folder) =>
        ProgramRunner.Run("mount", Words(share, $"{share.Server}:{share.Path}", folder), Patience);

    static string[] Words(NfsVolume share, string what, string folder)
    {
        string[] options = [.. share.Options, .. share.ReadOnly ? ["ro"] : Array.Empty<string>()];
        return ["-t", "nfs", .. options.Length == 0 ? Array.Empty<string>() : ["-o", string.Join(',', options)], "--", what, folder];
    }
}
