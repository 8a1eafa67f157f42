namespace Gossip.EndToEnd.Machines;

/// <summary>Some machines on one link, all made of network namespaces. Nothing of it touches the network of this machine.</summary>
public sealed class Link : IAsyncDisposable
{
    /// <summary>The first three bytes of a link's addresses. Those of the Internet are public, so pod traffic needs WireGuard.</summary>
    public const string Private = "10.0.2", Internet = "192.0.2";

    /// <summary>A host on a private link that has no route to pods, and refuses every connection.</summary>
    public const string Outside = $"{Private}.253";

    static int links;

    readonly string name = FormattableString.Invariant($"gsl{Environment.ProcessId}x{Interlocked.Increment(ref links)}");
    readonly List<NetworkNamespace> machines = [];

    public IReadOnlyList<NetworkNamespace> Machines => machines;

    /// <summary>The words before a command that run it on the host <see cref="Outside"/>.</summary>
    public string[] EnterOutside => ["nsenter", $"--net=/run/netns/{name}", "--"];

    /// <summary>Why there can be none here; null when there can.</summary>
    public static string? Obstacle { get; } =
        Environment.UserName != "root" ? "network namespaces need root"
        : ((string[])["ip", "nft", "conntrack"]).FirstOrDefault(tool =>
            !((string[])["/usr/sbin", "/sbin", "/usr/bin", "/bin"]).Any(folder => File.Exists(Path.Combine(folder, tool)))) is { } missing
            ? $"'{missing}' is not installed" : null;

    public static async Task<Link> CreateAsync(int machines, string network = Private)
    {
        var link = new Link();
        try
        {
            // The switch has a namespace of its own.
            await Command.OkAsync("ip", "netns", "add", link.name);
            await Command.OkAsync("ip", "-n", link.name, "link", "add", "switch", "type", "bridge");
            await Command.OkAsync("ip", "-n", link.name, "link", "set", "switch", "up");
            await Command.OkAsync("ip", "-n", link.name, "address", "add", $"{network}.253/24", "dev", "switch");
            for (var i = 1; i <= machines; i++) await link.AddAsync(network, i);
            return link;
        }
        catch
        {
            await link.DisposeAsync();
            throw;
        }
    }

    async Task AddAsync(string network, int number)
    {
        var machine = await NetworkNamespace.CreateAsync($"{name}m{number}", $"{network}.{number}");
        machines.Add(machine);
        var port = $"port{number}";
        await Command.OkAsync("ip", "-n", name, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", machine.Name);
        await Command.OkAsync("ip", "-n", name, "link", "set", port, "master", "switch", "up");
        await Command.OkAsync("ip", "-n", machine.Name, "address", "add", $"{machine.Address}/24", "dev", "eth0");
        await Command.OkAsync("ip", "-n", machine.Name, "link", "set", "eth0", "up");
        await Command.OkAsync("ip", "-n", machine.Name, "route", "add", "default", "via", $"{network}.254"); // where nobody is
    }

    /// <summary>Pulls the cable of a machine, or puts it back.</summary>
    public Task PlugAsync(int machine, bool isIn) =>
        Command.OkAsync("ip", "-n", name, "link", "set", $"port{machine + 1}", isIn ? "up" : "down");

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in machines) await machine.DisposeAsync();
        await Command.RunAsync("ip", "netns", "delete", name);
    }
}
