using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>
/// Fills in Swarm's placeholders, such as <c>{{.Node.Hostname}}</c>. Many programs take Go templates of their own in a variable, so a
/// value counts only if it names one of Swarm's fields, or has the escape.
/// </summary>
sealed partial class SwarmTemplates(Service service, Diagnostics diagnostics)
{
    /// <summary>On a workload whose one replica was told that it is number 1.</summary>
    public const string SlotKey = "gossip.dev/task-slot";

    const string NodeVariable = "GOSSIP_NODE_NAME", PodVariable = "GOSSIP_POD_NAME";
    const string Escape = "\"{{\"", StackLabel = "com.docker.stack.namespace";

    /// <summary>A piece of a filled-in value.</summary>
    /// <param name="Text">For a variable, its name.</param>
    readonly record struct Part(string Text, bool IsVariable = false);

    public static bool IsTemplate(Entry value) =>
        value.Text is { } text && text.Contains("{{", StringComparison.Ordinal) && SwarmField().IsMatch(text);

    public static bool HasFixedSlot(Service service) => !service.IsGlobal && service["environment"].Fields.Values
        .Append(service["hostname"]).Any(value => IsTemplate(value) && value.Text!.Contains(".Task.Slot", StringComparison.Ordinal));

    /// <summary>Such a project builds names of the form STACK_SERVICE, which then have to resolve.</summary>
    public static bool NamesStack(Project project) => project.Services.Fields.Values
        .SelectMany(service => service["environment"].Fields.Values)
        .Any(value => IsTemplate(value) && value.Text!.Contains(".Service.", StringComparison.Ordinal));

    /// <summary>The variables that the values of <see cref="ValueOf"/> refer to. They must come before those.</summary>
    public IEnumerable<JsonObject?> Variables()
    {
        var used = service["environment"].Fields.Values.Where(IsTemplate).SelectMany(PartsOf).Where(part => part.IsVariable);
        return used.Select(part => part.Text).Distinct().Select(name => Map(
            ("name", name), ("valueFrom", Map(
                ("fieldRef", Map(("fieldPath", name == NodeVariable ? "spec.nodeName" : "metadata.name")))))));
    }

    /// <summary>A template as the value of a container's variable, in which a dollar sign is doubled.</summary>
    public string ValueOf(Entry template) => string.Concat(PartsOf(template)
        .Select(part => part.IsVariable ? $"$({part.Text})" : part.Text.Replace("$", "$$", StringComparison.Ordinal)));

    /// <summary>A template as the value of <see cref="DockerNetwork.Hostname"/>.</summary>
    public string HostnameOf(Entry template) => string.Concat(PartsOf(template)
        .Select(part => !part.IsVariable ? part.Text : part.Text == NodeVariable ? DockerNetwork.NodeName : DockerNetwork.PodName));

    /// <summary>Swarm gives each replica or node its own volume in this way, and a claim has one name.</summary>
    public static void RejectInVolumes(Project project, Diagnostics diagnostics)
    {
        var ofMounts = project.Services.Fields.Values.SelectMany(service => service["volumes"].Items)
            .SelectMany(mount => new[] { mount["source"], mount["target"], mount["volume"]["subpath"] });
        var ofVolumes = project.Root["volumes"].Fields.Values
            .SelectMany(volume => volume["driver_opts"].Fields.Values.Append(volume["name"]));
        foreach (var value in ofMounts.Concat(ofVolumes).Where(IsTemplate))
            diagnostics.Error(value, "has a Swarm template, which a volume cannot have: "
                + "write the name out, with a service for each volume");
    }

    IEnumerable<Part> PartsOf(Entry template)
    {
        // The pieces alternate between text and the inside of an action.
        var pieces = Action().Split(template.Text!);
        return pieces.Select((piece, index) => index % 2 == 0 ? new Part(piece) : Evaluate(piece.Trim(), template));
    }

    Part Evaluate(string action, Entry template)
    {
        if (LabelLookup().Match(action) is { Success: true } lookup) return new Part(LabelOf(lookup.Groups[1].Value));
        switch (action)
        {
            case Escape:
                return new Part("{{");
            case ".Service.Name" or ".Service.ID":
                return new Part($"{service.Project.Name}_{service.Key}");
            case ".Node.Hostname" or ".Node.ID":
            case ".Task.Slot" when service.IsGlobal:
                return new Part(NodeVariable, IsVariable: true);
            case ".Task.Name" or ".Task.ID":
                return new Part(PodVariable, IsVariable: true);
            case ".Task.Slot" when !service.HasReplicas:
                return new Part("1");
            case ".Task.Slot":
                diagnostics.Error(template, "has {{.Task.Slot}}, but replicas have no numbers: use {{.Task.Name}}, or a service for each");
                return new Part("");
            default:
                diagnostics.Error(template, "has the Swarm template {{" + action + "}}, which cannot be filled in: use .Node.Hostname, "
                    + ".Service.Name, .Task.Name or index .Service.Labels \"KEY\". For a literal {{, write {{" + Escape + "}}");
                return new Part("");
        }
    }

    string LabelOf(string key) => key switch
    {
        StackLabel => service.Project.Name,
        "com.docker.stack.image" => service["image"].Text ?? "",
        _ => service.Deploy["labels"][key].Text ?? "",
    };

    [GeneratedRegex("""(?<![\w)])\.(?:Service|Node|Task)\.[A-Z]|\{\{\s*"\{\{"\s*\}\}""")]
    private static partial Regex SwarmField();

    [GeneratedRegex(@"(?:\s*\{\{-\s|\{\{)(.*?)(?:\s-\}\}\s*|\}\})", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex Action();

    [GeneratedRegex("""^index\s+\.Service\.Labels\s+["`]([^"`]*)["`]$""")]
    private static partial Regex LabelLookup();
}
