using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>A container or a process, for <c>AddPods</c>, <c>AddContainer</c> and <c>AddProcess</c>. Texts stay as written.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in the type of their first parameter.")]
[SuppressMessage("ApiDesign", "RS0027", Justification = "The overloads differ in the types of their parameters.")]
public sealed class ContainerOptions : WorkloadOptions
{
    const int MaxPriority = 1000;

    readonly List<(int Port, int? HostPort, ProtocolType Protocol)> ports = [];
    readonly SortedDictionary<string, string> environment = new(StringComparer.Ordinal);
    readonly ResourceAmounts limits = new();
    readonly FreePortList freePorts = new();
    readonly FileList files = new();
    string[] command = [], arguments = [];
    string? workingDirectory;

    /// <summary>
    /// Stops the replicas after this long without a call, from 1 second to 30 days. The next call starts them, and waits. Null, the
    /// default, keeps them running. It needs a TCP port from <see cref="WithPort"/>. A host port is then open on every host, and needs
    /// <see cref="GossipOptions.Network"/>.
    /// </summary>
    public TimeSpan? IdleTimeout { get; set; }

    internal IReadOnlyList<(int Port, int? HostPort, ProtocolType Protocol)> Ports => ports;

    internal bool HasFreePortsOrFiles => !freePorts.IsEmpty || !files.IsEmpty;

    internal TimeSpan? Deadline { get; private set; }

    internal int Priority { get; private set; }

    /// <summary>Stops a pod of <c>AddPods</c> when it has been on its host for this long, in whole seconds.</summary>
    public ContainerOptions WithDeadline(TimeSpan time)
    {
        if (time <= TimeSpan.Zero || time.TotalSeconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(nameof(time), time, "A deadline is above 0 and below 68 years. For none, omit the call.");
        Deadline = time;
        return this;
    }

    /// <summary>Of the pods of <c>AddPods</c> that wait, those with a higher priority start first. It stops no running pod.</summary>
    /// <param name="priority">From 0, the default, to 1,000.</param>
    public ContainerOptions WithPriority(int priority)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(priority);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(priority, MaxPriority);
        Priority = priority;
        return this;
    }

    /// <summary>Sets <see cref="IdleTimeout"/>.</summary>
    public ContainerOptions WithIdleTimeout(TimeSpan timeout)
    {
        IdleTimeout = timeout;
        return this;
    }

    /// <summary>Sets the program and its arguments, in place of an image's entry point. No shell is involved.</summary>
    public ContainerOptions WithCommand(params string[] command)
    {
        this.command = [.. command];
        return this;
    }

    /// <summary>Sets the arguments that follow the command or the image's entry point.</summary>
    public ContainerOptions WithArguments(params string[] arguments)
    {
        this.arguments = [.. arguments];
        return this;
    }

    /// <summary>Sets an environment variable. Anyone who may read the cluster's Pods or Deployments can see the value.</summary>
    public ContainerOptions WithEnvironment(string name, string value)
    {
        environment[name] = value;
        return this;
    }

    /// <summary>Sets the directory that it starts in.</summary>
    public ContainerOptions WithWorkingDirectory(string path)
    {
        workingDirectory = path;
        return this;
    }

    /// <summary>Declares a port that it listens on.</summary>
    /// <param name="hostPort">Publishes the port on its host, which then runs at most one replica.</param>
    /// <param name="protocol">TCP or UDP.</param>
    public ContainerOptions WithPort(int port, int? hostPort = null, ProtocolType protocol = ProtocolType.Tcp)
    {
        ports.Add((port, hostPort, protocol));
        return this;
    }

    /// <summary>
    /// Has its host choose a free port, and publish it at the host's address. The program reads the number from the variable
    /// <c>PORT_NAME</c> or from <see cref="PodBuilder.Port"/>, and must listen on it on all addresses. It is ready once it does.
    /// </summary>
    /// <param name="name">
    /// At most 15 lower-case letters, digits and hyphens, with at least one letter. <c>admin-api</c> gives <c>PORT_ADMIN_API</c>.
    /// </param>
    /// <param name="protocol">TCP or UDP.</param>
    public ContainerOptions WithFreePort(string name, ProtocolType protocol = ProtocolType.Tcp)
    {
        ArgumentNullException.ThrowIfNull(name);
        freePorts.Add(name, protocol);
        RequirePortsAndFiles();
        return this;
    }

    /// <summary><see cref="WithFreePort"/> for UDP.</summary>
    public ContainerOptions WithFreeUdpPort(string name) => WithFreePort(name, ProtocolType.Udp);

    /// <summary>Gives it a read-only file in UTF-8. Its files take at most 128 KiB, and anyone who may read Pods can read them.</summary>
    /// <param name="path">
    /// Relative to its working directory, or absolute. A plain process can have only relative paths, and then no
    /// <see cref="WithWorkingDirectory"/>; otherwise its start fails.
    /// </param>
    /// <param name="executable">For a script that is run as a program, such as <c>./build.sh</c>.</param>
    public ContainerOptions WithFile(string path, string text, bool executable = false)
    {
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(text);
        files.Add(path, text, executable);
        RequirePortsAndFiles();
        return this;
    }

    /// <summary>Limits what each replica may use, unless it is a plain process. It is also the default request.</summary>
    /// <param name="cpu">Cores, such as <c>2</c> or <c>500m</c>.</param>
    /// <param name="memory">Bytes, such as <c>256Mi</c> or <c>1G</c>.</param>
    public ContainerOptions Limits(string? cpu = null, string? memory = null)
    {
        limits.Set(cpu, memory);
        return this;
    }

    /// <inheritdoc cref="Limits(string?, string?)"/>
    public ContainerOptions Limits(double cpu, string? memory = null) => Limits(Cores(cpu), memory);

    /// <inheritdoc cref="Requests(string?, string?)"/>
    public ContainerOptions Requests(double cpu, string? memory = null) => Requests(Cores(cpu), memory);

    /// <summary>Reserves a resource of the app's own, out of what its host declares with <see cref="GossipOptions.Offer"/>.</summary>
    /// <param name="resource">Such as <c>licence</c>, which stands for <c>app.gossip.dev/licence</c>.</param>
    /// <exception cref="ArgumentException">The name or the amount is not valid.</exception>
    public ContainerOptions Requests(string resource, long amount)
    {
        if (ResourceName.RequestError(resource, amount) is { } error) throw new ArgumentException($"Requests: {error}.");
        Placement.Requests.Set(resource, amount);

        // Kubernetes requires a limit that equals the request.
        limits.Set(resource, amount);
        return this;
    }

    /// <inheritdoc/>
    public override ContainerOptions Requests(string? cpu = null, string? memory = null) => (ContainerOptions)base.Requests(cpu, memory);

    /// <inheritdoc/>
    public override ContainerOptions OnHostsWith(string label, params string[] values) => (ContainerOptions)base.OnHostsWith(label, values);

    /// <inheritdoc/>
    public override ContainerOptions PreferHostsWith(string label, params string[] values) =>
        (ContainerOptions)base.PreferHostsWith(label, values);

    /// <inheritdoc/>
    public override ContainerOptions NextTo(string workload) => (ContainerOptions)base.NextTo(workload);

    /// <inheritdoc/>
    public override ContainerOptions ApartFrom(string workload) => (ContainerOptions)base.ApartFrom(workload);

    /// <summary>Adds its fields to a pod's container.</summary>
    internal void WriteTo(JsonObject container)
    {
        if (command.Length > 0) container["command"] = new JsonArray([.. command.Select(Literal)]);
        if (arguments.Length > 0) container["args"] = new JsonArray([.. arguments.Select(Literal)]);
        if (workingDirectory is not null) container["workingDir"] = workingDirectory;
        if (environment.Count > 0)
            container["env"] = new JsonArray(
                [.. environment.Select(one => new JsonObject { ["name"] = one.Key, ["value"] = Literal(one.Value) })]);
        if (ports.Count > 0) container["ports"] = new JsonArray([.. ports.Select(PortOf)]);
        if (limits.ToJson() is { } amounts) (container["resources"] ??= new JsonObject())["limits"] = amounts;
    }

    /// <summary>Adds its free ports and its files to a pod whose only container it is.</summary>
    internal void WriteTo(JsonObject annotations, JsonObject spec)
    {
        freePorts.WriteTo(annotations);
        files.WriteTo(annotations, spec, (JsonObject)spec["containers"]![0]!);
    }

    internal IEnumerable<string> Errors(bool needsCommand)
    {
        if (needsCommand && command.Length == 0 || command is [null or "", ..]) yield return "the command is empty; name a program";
        var placeholders = command.Concat(arguments).Concat(environment.Values)
            .Select(text => text is null ? null : PortPlaceholder.NamesIn(text)).ToList();
        if (placeholders.Contains(null))
            yield return "commands, arguments and environment variables must not be null or contain a NUL character";
        if (workingDirectory?.Contains('\0') == true)
            yield return "WithWorkingDirectory: the path must not contain a NUL character or a free port";
        foreach (var error in freePorts.Errors(placeholders.SelectMany(names => names ?? []), environment.Keys)) yield return error;
        if (IdleTimeout is not null && !freePorts.IsEmpty)
            yield return "IdleTimeout: a call to a free port could not wake it; use WithPort";
        foreach (var error in files.Errors()) yield return $"WithFile: {error}";
        foreach (var name in environment.Keys.Where(name => name.Length == 0 || name.Any(letter => letter is '=' or < ' ' or > '~')))
            yield return $"WithEnvironment: '{name}' is not a variable name; use printable ASCII without '='";
        foreach (var (port, hostPort, protocol) in ports)
        {
            if (port is < 1 or > ushort.MaxValue || hostPort is < 1 or > ushort.MaxValue)
                yield return $"WithPort: {(port is < 1 or > ushort.MaxValue ? port : hostPort)} is not a port (1 to 65535)";
            if (protocol is not (ProtocolType.Tcp or ProtocolType.Udp)) yield return $"WithPort: {protocol} is neither Tcp nor Udp";
        }
        foreach (var twice in ports.Where(port => port.HostPort is not null).CountBy(port => (port.HostPort, port.Protocol)))
            if (twice.Value > 1) yield return $"WithPort: host port {twice.Key.HostPort} is used twice";
        foreach (var error in limits.Errors()) yield return $"Limits: {error}";
    }

    static JsonNode Literal(string text) => PortPlaceholder.ToSpec(text);

    /// <summary>A share of less than a thousandth is rounded up, as Kubernetes does.</summary>
    static string Cores(double cpu) => cpu is > 0 and < 0.001 ? "1m" : cpu.ToString("0.###", CultureInfo.InvariantCulture);

    /// <summary>A node of release 0.6.0 would run the pod without them.</summary>
    void RequirePortsAndFiles()
    {
        if (!Placement.Required.Exists(label => label.Key == ContainerAnnotations.PortsAndFilesLabel))
            OnHostsWith(ContainerAnnotations.PortsAndFilesLabel);
    }

    JsonNode PortOf((int Port, int? HostPort, ProtocolType Protocol) port)
    {
        var json = new JsonObject { ["containerPort"] = port.Port, ["protocol"] = port.Protocol == ProtocolType.Udp ? "UDP" : "TCP" };
        // A host port could not wake it, so a Service takes its place.
        if (IdleTimeout is null && port.HostPort is { } hostPort) json["hostPort"] = hostPort;
        return json;
    }
}
