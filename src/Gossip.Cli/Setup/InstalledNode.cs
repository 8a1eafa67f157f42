using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Node;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>What <c>gossip init</c> or <c>gossip join</c> set up on this machine, as stored in <c>node.json</c>.</summary>
/// <param name="Flags">The user's options, and the name, address and data directory that were picked.</param>
/// <param name="OwnsData">The data directory was empty or missing before, so all that is in it is the node's.</param>
sealed record InstalledNode(RunFlags Flags, ServiceKind Service, bool OwnsData)
{
    /// <summary>The usual port of a Kubernetes API.</summary>
    const int ApiPort = 6443;

    const int CurrentFormat = 1;

    // Not init: generated JSON code sets such a property to zero when the file lacks it.
    public int Format { get; set; } = CurrentFormat;

    /// <summary>The node has left its cluster, and its key and data were kept.</summary>
    public bool HasLeft { get; init; }

    /// <summary>It was the last node when it left, so <c>gossip init</c> can start the cluster again.</summary>
    public bool WasLast { get; init; }

    /// <summary>The network device whose main address the node uses. Null for any other address, which it never trades.</summary>
    public string? Device { get; init; }

    /// <summary>The user who installed it through sudo, and has a kubeconfig for it beside root's.</summary>
    public string? SudoUser { get; init; }

    /// <summary>The file that <c>KUBECONFIG</c> named when the login was written. A service does not have that variable.</summary>
    public string? KubeconfigFile { get; init; }

    /// <summary>The cluster's first floating address, once a node has held it. The running node keeps this current.</summary>
    public string? FloatingAddress { get; init; }

    /// <summary>The API for kubeconfigs: at the floating address, unless this node's is on loopback.</summary>
    [JsonIgnore]
    public Uri KubeconfigUrl => FloatingAddress is null || IPAddress.IsLoopback(IPEndPoint.Parse(Api).Address)
        ? ApiUrl
        : new UriBuilder(ApiUrl) { Host = FloatingAddress }.Uri;

    [JsonIgnore]
    public string Name => Flags["--name"]!;

    [JsonIgnore]
    public string Data => Flags["--data"]!;

    [JsonIgnore]
    public string Cluster => Flags["--cluster"] ?? "gossip";

    [JsonIgnore]
    public IPEndPoint Bind => new(IPAddress.Parse(Flags["--bind"]!.Trim('[', ']')),
        AddressReader.TryReadPort(Flags["--port"] ?? "", out var port) ? port : GossipOptions.DefaultPort);

    [JsonIgnore]
    public bool IsWitness => Flags.Has("--witness");

    /// <summary>By default on the node's own address, where pods and other machines reach it.</summary>
    [JsonIgnore]
    public string Api => Flags["--api"] ?? new IPEndPoint(IsWitness ? IPAddress.Loopback : Bind.Address, ApiPort).ToString();

    /// <summary>The API, for clients on this machine.</summary>
    [JsonIgnore]
    public Uri ApiUrl
    {
        get
        {
            var api = IPEndPoint.Parse(Api);
            if (api.Address.Equals(IPAddress.Any)) api.Address = IPAddress.Loopback;
            if (api.Address.Equals(IPAddress.IPv6Any)) api.Address = IPAddress.IPv6Loopback;
            return new Uri($"https://{api}");
        }
    }

    /// <summary>With the API's address, whose default is not that of <c>gossip run</c>.</summary>
    [JsonIgnore]
    public RunFlags AllFlags => Flags.With("--api", Api);

    /// <summary>
    /// If the machine has lost the node's address, the node with the new address of the same device. Never that of another device, which
    /// could be on a public network.
    /// </summary>
    /// <param name="all">The machine's addresses.</param>
    public InstalledNode AtCurrentAddress(List<LocalAddress> all)
    {
        var own = Bind.Address;
        var main = LocalAddress.Rank(all).Where(one => one.Address.AddressFamily == own.AddressFamily)
            .DistinctBy(one => one.Device).ToList();
        if (all.Exists(one => one.Address.Equals(own))) return this with { Device = main.Find(one => one.Address.Equals(own))?.Device };
        return main.Find(one => one.Device == Device) is { } next ? this with { Flags = Flags.Moved(own, next.Address) } : this;
    }

    public RunFlags FlagsWithKey(NodePaths paths) => AllFlags.With("--key-file", paths.KeyFile);

    /// <summary>The arguments after <c>gossip run</c>.</summary>
    public string[] Words(NodePaths paths) => FlagsWithKey(paths).Words;

    /// <summary>Null if nothing is installed.</summary>
    /// <exception cref="CliFailure">The file is damaged, or from a newer version.</exception>
    public static InstalledNode? Load(NodePaths paths)
    {
        if (!File.Exists(paths.SettingsFile)) return null;
        try
        {
            var node = JsonSerializer.Deserialize(File.ReadAllText(paths.SettingsFile), InstalledNodeJson.Default.InstalledNode);
            if (node?.Format > CurrentFormat) throw new CliFailure($"{paths.SettingsFile} is from a newer version: upgrade gossip");
            if (node is { Name: not null, Data: not null } && node.Flags["--bind"] is not null) return node;
            throw new JsonException("--name, --data or --bind is missing.");
        }
        catch (Exception error) when (error is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"cannot read {paths.SettingsFile}: {error.Message} Repair the file or remove it");
        }
    }

    public void Save(NodePaths paths) =>
        SecretFile.Replace(paths.SettingsFile, JsonSerializer.Serialize(this, InstalledNodeJson.Default.InstalledNode) + "\n");
}

/// <summary>What starts the node.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ServiceKind>))]
enum ServiceKind
{
    /// <summary>A background process, which nothing starts at boot.</summary>
    [JsonStringEnumMemberName("none")]
    None,

    [JsonStringEnumMemberName("systemd")]
    Systemd,

    [JsonStringEnumMemberName("openrc")]
    OpenRc,
}

/// <summary>The format of <c>node.json</c>.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(InstalledNode))]
sealed partial class InstalledNodeJson : JsonSerializerContext;
