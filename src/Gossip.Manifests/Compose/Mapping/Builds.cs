using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>Decides which services are built, and turns their <c>build</c> into the arguments of a builder.</summary>
sealed class Builds
{
    readonly Target target;
    readonly Diagnostics diagnostics;
    readonly Dictionary<string, string> images = new(StringComparer.Ordinal);

    public Builds(Target target)
    {
        (this.target, diagnostics) = (target, target.Diagnostics);
        foreach (var service in target.Services.Where(service => service["build"].IsSet))
        {
            if (IsBuilt(service.Entry, target.Context)) images[service.Key] = target.Context.Builds!.Add(Read(service));
            else if (service["image"].IsSet && target.Context.Builds is null)
                diagnostics.Warn(service["build"], "has no effect: only 'gossip apply' builds, so nodes pull the image");
            else if (service["image"].Text is { } image)
            {
                // A file is often applied without the sources, which its published image makes needless.
                var context = service["build"]["context"].Text ?? target.Project.Directory;
                if (!Path.IsPathRooted(context) || target.Context.Files.Describe(context) is not null) target.Needs.Buildable.Add(image);
                diagnostics.Warn(service["build"],
                    "is used only if the image cannot be pulled. To always build it, set 'pull_policy: build' or remove 'image'");
            }
        }
    }

    /// <summary>As in Compose, an image that has a name is built only if the policy forbids a pull, or the pull fails.</summary>
    public static bool IsBuilt(Entry service, ConvertContext context) =>
        context.Builds is not null && service["build"].IsSet
        && (service["image"].Text is not { Length: > 0 } image || service["pull_policy"].Text is "build" or "never"
            || OwnName(service) is not null || context.Builds.Unpullable.Contains(image));

    /// <summary>Null if it is pulled. A service may also run, by its name, the image that another one builds.</summary>
    public string? ImageOf(Service service) => images.GetValueOrDefault(service.Key) ?? target.Services
        .Where(other => other["image"].Text is { Length: > 0 } image && image == service["image"].Text)
        .Select(other => images.GetValueOrDefault(other.Key)).FirstOrDefault(image => image is not null);

    /// <summary>The service's <c>image</c>, if that is a tag in the cluster's own registry.</summary>
    static string? OwnName(Entry service) =>
        ImageName.TryRead(service["image"].Text ?? "", out var name) && name is { Registry: ImageName.ClusterRegistry, Digest: "" }
            ? $"{name.Registry}/{name.Repository}:{(name.Tag.Length > 0 ? name.Tag : "latest")}"
            : null;

    ImageBuild Read(Service service)
    {
        var build = service["build"];
        if (build.Map is null) diagnostics.Error(build, "must be a path, or a mapping with 'context'");
        var context = (build["context"].IsSet ? Text(build["context"]) : null) ?? target.Project.Directory;
        var secrets = new Dictionary<string, string>(StringComparer.Ordinal);
        List<string> options = [.. build.Fields.Where(field => field.Value.IsSet).SelectMany(field => Options(field.Key, field.Value))];
        if (Text(build["dockerfile"]) is { } file)
            options.Add($"--file={(Path.IsPathRooted(context) ? Path.Combine(context, file) : file)}");
        if (build["dockerfile"].IsSet && build["dockerfile_inline"].IsSet)
            diagnostics.Error(build["dockerfile_inline"], "cannot be combined with dockerfile: remove one");
        string[] platforms = [.. Texts(service["platform"].Or(build["platforms"]))];
        if (platforms.Length > 0) options.Add($"--platform={string.Join(',', platforms)}");
        options.AddRange(List(build["secrets"]).Select(secret => Secret(secret, secrets)).OfType<string>());
        if (options.Append(context).Concat(secrets.Values).Any(text => text.Contains('\0', StringComparison.Ordinal)))
            diagnostics.Error(build, "has a NUL character, which a program's argument cannot hold");
        var image = OwnName(service.Entry) ?? ImageBuilds.NameFor(target.Application.Namespace, target.Application.Name, service.Name);
        return new ImageBuild(service.Key, image, context, options)
        {
            InlineDockerfile = Text(build["dockerfile_inline"]),
            Environment = secrets,
        };
    }

    IEnumerable<string> Options(string key, Entry value)
    {
        switch (key)
        {
            case "context" or "dockerfile" or "dockerfile_inline" or "platforms" or "secrets" or ['x', '-', ..]: return [];
            case "args": return Each("build-arg", Pairs(value));
            case "labels": return Each("label", Pairs(value));
            case "ssh": return Each("ssh", Pairs(value, bare: true));
            case "extra_hosts": return Each("add-host", Pairs(value).Select(host => string.Join(':', host.Split('=', 2))));
            case "entitlements": return Each("allow", Texts(value));
            case "ulimits": return Each("ulimit", value.Fields.Select(Limit));
            case "target" or "network" or "shm_size": return Each(key.Replace('_', '-'), Text(value) is { } text ? [text] : []);
            case "cache_from" or "cache_to" or "no_cache_filter": return Each(key.Replace('_', '-'), Texts(value));
            case "no_cache" or "pull": return IsOn(value) ? [$"--{key.Replace('_', '-')}"] : [];
            case "privileged": return IsOn(value) ? ["--allow=security.insecure"] : [];
            case "additional_contexts":
                if (Pairs(value).Any(pair => pair.Contains("=service:", StringComparison.Ordinal)))
                    diagnostics.Error(value, "names a service, which is not supported: use a stage of one Dockerfile, with 'target'");
                return Each("build-context", Pairs(value));
            case "tags" or "isolation" or "provenance" or "sbom":
                diagnostics.Warn(value, "has no effect: the image is only pushed to the cluster");
                return [];
            default:
                diagnostics.Error(value, "is not a key of Compose: check its spelling and indentation, or start its name with x-");
                return [];
        }

        static IEnumerable<string> Each(string option, IEnumerable<string> values) => values.Select(each => $"--{option}={each}");

        static string Limit(KeyValuePair<string, Entry> limit) =>
            $"{limit.Key}={limit.Value.Text ?? $"{limit.Value["soft"].Text}:{limit.Value["hard"].Text}"}";
    }

    string? Secret(Entry use, Dictionary<string, string> environment)
    {
        var name = use["source"].Or(use).Text ?? "";
        var (declared, id) = (target.Project.Root["secrets"][name], use["target"].Text ?? name);
        // The builder splits this option at commas, and Docker and Podman do not agree on quoting.
        if ($"{id}{declared["file"].Text}".AsSpan().ContainsAny(",\"\n"))
            diagnostics.Error(use, "has a comma or a quote in its name or path");
        else if (declared["file"].Text is { } file) return $"--secret=id={id},src={file}";
        else if (target.Project.Variables.GetValueOrDefault(declared["environment"].Text ?? "") is { } value)
        {
            var variable = $"GOSSIP_BUILD_SECRET_{Scalars.Format(environment.Count)}";
            environment[variable] = value;
            return $"--secret=id={id},env={variable}";
        }
        else diagnostics.Error(use, "needs a secret with a 'file', or with an 'environment' variable that is set");
        return null;
    }

    bool IsOn(Entry value)
    {
        if (Scalars.Flag(value.Text ?? "") is { } flag) return flag;
        diagnostics.Error(value, "must be true or false");
        return false;
    }

    /// <summary>Null if it is absent or empty.</summary>
    string? Text(Entry value)
    {
        if (value.IsSet && value.Text is null) diagnostics.Error(value, "must be a single value, not a list or a mapping");
        return value.Text is { Length: > 0 } text ? text : null;
    }

    static IReadOnlyList<Entry> List(Entry value) => value.List ?? (value.IsSet ? [value] : []);

    IEnumerable<string> Texts(Entry value) => List(value).Select(Text).OfType<string>();

    /// <param name="bare">Keeps a name that has no value.</param>
    IEnumerable<string> Pairs(Entry value, bool bare = false) => value.Map is null
        ? Texts(value)
        : value.Fields.Where(field => field.Value.IsSet || bare)
            .Select(field => field.Value.IsSet ? $"{field.Key}={Text(field.Value)}" : field.Key);
}
