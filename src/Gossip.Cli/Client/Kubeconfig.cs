using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;

namespace Gossip.Cli.Client;

/// <summary>The file by which kubectl, and every other client of Kubernetes, finds a cluster and shows who it is.</summary>
static class Kubeconfig
{
    public const string Admin = "admin";

    const string Variable = "KUBECONFIG";

    static readonly string[] Lists = ["clusters", "users", "contexts"];

    /// <summary>Whether the environment names the file.</summary>
    public static bool IsNamed => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 };

    /// <summary>Where kubectl looks, and writes into the first.</summary>
    public static IReadOnlyList<string> Files =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } named
            ? named.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            : [Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify),
                ".kube", "config")];

    /// <summary>The server that kubectl talks to now; null when it has none.</summary>
    public static string? CurrentServer =>
        Load(Files).Select(file => file.Config).FirstOrDefault(config => Current(config).Length > 0) is { } config
            ? ServerOf(config, Current(config))
            : null;

    /// <summary>How kubectl talks to a server: in the current context if that is of it, else in the first that is.</summary>
    /// <exception cref="CliFailure">A kubeconfig, or the credentials that it names, cannot be read.</exception>
    public static KubeconfigAccess? Find(Uri server) =>
        Logins().Where(login => IsSame(login.Server, server)).OrderByDescending(login => login.IsCurrent).FirstOrDefault()?.Read();

    /// <summary>The contexts of all the user's kubeconfig files.</summary>
    public static IEnumerable<KubeconfigLogin> Logins() => Files.SelectMany(LoginsIn);

    public static IEnumerable<KubeconfigLogin> LoginsIn(string path) => Load([path]).SelectMany(file => LoginsOf(file.Config, file.Path));

    public static IEnumerable<KubeconfigLogin> LoginsOf(JsonObject config, string file)
    {
        foreach (var entry in config["contexts"] as JsonArray ?? [])
        {
            var name = entry.Below("name").AsText();
            if (!Uri.TryCreate(ServerOf(config, name), UriKind.Absolute, out var server)) continue;
            yield return new KubeconfigLogin(
                file, name, name == Current(config), server, entry.Below("context", "cluster").AsText(),
                entry.Below("context", "user").AsText())
            {
                Cluster = PartOf(config, name, "cluster"),
                User = PartOf(config, name, "user"),
            };
        }
    }

    /// <summary>An entry each for a cluster, a user and the two together, which is the current one.</summary>
    /// <param name="name">Of the cluster and the context.</param>
    public static JsonObject Create(
        string name, Uri server, Keyring key, string user, IReadOnlyList<string> groups, DateTimeOffset now, TimeSpan life)
    {
        var authorities = new Authorities(key);
        var trusted = string.Join('\n', authorities.Certificates.Select(one => one.ExportCertificatePem()));
        using var certificate = authorities.Primary.IssueClient(user, groups, now - Authorities.Skew, now + life);
        var userName = $"{name}-{user}";
        return new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Config",
            ["clusters"] = Named(name, "cluster", new JsonObject
            {
                ["server"] = server.GetLeftPart(UriPartial.Path).TrimEnd('/'),
                ["certificate-authority-data"] = Base64(trusted),
            }),
            ["users"] = Named(userName, "user", new JsonObject
            {
                ["client-certificate-data"] = Base64(certificate.ExportCertificatePem()),
                ["client-key-data"] = Base64(certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
            }),
            ["contexts"] = Named(name, "context", new JsonObject { ["cluster"] = name, ["user"] = userName }),
            ["current-context"] = name,
        };
    }

    /// <summary>Puts the entries into a kubeconfig, in place of those of the same names; all else in it stays.</summary>
    public static void Put(JsonObject added, JsonObject all)
    {
        foreach (var list in Lists)
            all[list] = new JsonArray([.. Others(all, list, added[list]![0]!["name"].AsText()), added[list]![0]!.DeepClone()]);
        all["current-context"] = added["current-context"]!.DeepClone();
    }

    /// <summary>Points the clusters of one server at another, and changes nothing else.</summary>
    /// <exception cref="CliFailure">The file is not a kubeconfig, or cannot be written.</exception>
    public static void Move(Uri from, Uri to, string file)
    {
        if (!File.Exists(file)) return;
        Change(file, all =>
        {
            foreach (var cluster in (all["clusters"] as JsonArray ?? []).Select(entry => entry.Below("cluster")))
                if (Uri.TryCreate(cluster.Below("server").AsText(), UriKind.Absolute, out var named) && IsSame(named, from))
                    cluster!["server"] = to.GetLeftPart(UriPartial.Path).TrimEnd('/');
        });
    }

    /// <summary>Removes a context with its cluster and user, unless it has been pointed at another server.</summary>
    /// <exception cref="CliFailure">The file is not a kubeconfig, or cannot be written.</exception>
    public static void Remove(string context, Uri server, string file)
    {
        if (!File.Exists(file)) return;
        Change(file, all =>
        {
            var entry = Entry(all, "contexts", context)?["context"];
            var (cluster, user) = (entry?["cluster"].AsText() ?? "", entry?["user"].AsText() ?? "");
            var url = Entry(all, "clusters", cluster)?["cluster"]?["server"].AsText();
            if (!Uri.TryCreate(url, UriKind.Absolute, out var named) || !IsSame(named, server)) return;
            var rest = new JsonArray([.. Others(all, "contexts", context)]);
            all["contexts"] = rest;
            foreach (var (list, field, name) in ((string, string, string)[])[("clusters", "cluster", cluster), ("users", "user", user)])
                if (rest.All(other => other!["context"]?[field].AsText() != name)) all[list] = new JsonArray([.. Others(all, list, name)]);
            if (all["current-context"].AsText() == context) all["current-context"] = "";
        });
    }

    public static JsonNode? Entry(JsonObject all, string list, string name) =>
        (all[list] as JsonArray)?.FirstOrDefault(one => one.Below("name").AsText() == name);

    static IEnumerable<JsonNode> Others(JsonObject all, string list, string name) =>
        (all[list] as JsonArray ?? []).OfType<JsonNode>().Where(one => one["name"].AsText() != name).Select(one => one.DeepClone());

    /// <exception cref="CliFailure">The file is not a kubeconfig, or cannot be written.</exception>
    public static void Change(string file, Action<JsonObject> change)
    {
        try
        {
            var before = new FileInfo(file) is { Exists: true, Length: > 0 } ? Read(file) : null;
            var all = before?.DeepClone().AsObject() ?? new JsonObject { ["apiVersion"] = "v1", ["kind"] = "Config" };
            change(all);
            if (JsonNode.DeepEquals(before, all)) return;
            if (Path.GetDirectoryName(Path.GetFullPath(file)) is { } folder) OwnerOnly.CreateFolder(folder);
            var beside = $"{file}.{Environment.ProcessId}"; // a reader sees the old file or the new one
            OwnerOnly.Write(beside, YamlText.Of(all));
            File.Move(beside, file, overwrite: true);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"cannot update {file}: {unwritable.Message}");
        }
    }

    static JsonObject Read(string file) =>
        Parse(file, $"cannot update {file}") ?? throw new CliFailure($"cannot update {file}: it holds no document");

    /// <summary>Null if the file has only comments.</summary>
    static JsonObject? Parse(string file, string failure)
    {
        var set = DocumentReader.ReadFile(file, File.ReadAllBytes(file));
        if (set.Faults is [var fault, ..]) throw new CliFailure($"{failure}: {fault.Message}");
        return set.Manifests.Length <= 1
            ? set.Manifests.FirstOrDefault()?.Root.DeepClone().AsObject()
            : throw new CliFailure($"{failure}: it holds {set.Manifests.Length} documents, and a kubeconfig is one");
    }

    static IEnumerable<(string Path, JsonObject Config)> Load(IEnumerable<string> files)
    {
        foreach (var file in files.Select(name => new FileInfo(name)).Where(file => file.Exists && file.Length > 0))
        {
            JsonObject? config;
            try
            {
                config = Parse(file.FullName, file.FullName);
            }
            catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
            {
                throw new CliFailure($"{file.FullName}: {unreadable.Message}");
            }
            if (config is not null) yield return (file.FullName, config);
        }
    }

    static string Current(JsonObject config) => config["current-context"].AsText();

    /// <summary>The <c>cluster</c> or the <c>user</c> of a context.</summary>
    static JsonNode? PartOf(JsonObject config, string context, string part) =>
        Entry(config, $"{part}s", Entry(config, "contexts", context).Below("context", part).AsText()).Below(part);

    static string? ServerOf(JsonObject config, string context) =>
        PartOf(config, context, "cluster").Below("server").AsText() is { Length: > 0 } server ? server : null;

    static bool IsSame(Uri one, Uri other) =>
        Uri.Compare(one, other, UriComponents.SchemeAndServer, UriFormat.Unescaped, StringComparison.OrdinalIgnoreCase) == 0;

    static JsonArray Named(string name, string kind, JsonObject value) => new(new JsonObject { ["name"] = name, [kind] = value });

    static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
