using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Who may have decided what an instance contains.</summary>
enum Author : byte
{
    /// <summary>Whoever applies the files, or an administrator.</summary>
    Trusted,

    /// <summary>The template is trusted, but a user of the namespace may have chosen values in it.</summary>
    UserValues,

    /// <summary>A user of the namespace may have written the component, or one that needs it.</summary>
    User,
}

/// <summary>
/// Keeps a component within its publisher's rights. Anyone with the role edit can write the ConfigMaps that hold a namespace's components,
/// so those create only what that role can. An administrator's is known by an approval in <see cref="Inventory.ComponentsNamespace"/>.
/// </summary>
sealed class ComponentRights(ConvertContext context)
{
    const string DigestKey = "sha256";

    public bool IsTrusted(Component component) => context.TrustsNamespace
        || component.Origin is Origin.Input or Origin.Cluster or Origin.BuiltIn
        || StoredApproval(context.Namespace, component.Name)?.Record.GetValueOrDefault(DigestKey) == DigestOf(component.Text);

    /// <summary>What is published with a component to approve it, or to withdraw an earlier approval. Null if neither is needed.</summary>
    public Application? ApprovalOf(Component component, ComponentCatalog catalog)
    {
        if (component.Namespace == Inventory.ComponentsNamespace || context.TrustsNamespace) return null;
        var kind = Graph.Sort([component], each => each.Needs.Select(catalog.Find).OfType<Component>(), out _)
            .SelectMany(each => each.Spec["objects"].Children, (_, template) => template["kind"])
            .FirstOrDefault(kind => !EditRole.Writes(kind.Text) && !Placeholders.In(kind).Any());
        if (kind is null && StoredApproval(component.Namespace, component.Name)?.Record.ContainsKey(DigestKey) != true) return null;
        var approval = new Application(FileFormats.Approval, NameOf(component.Namespace, component.Name), Inventory.ComponentsNamespace);
        if (kind is null) return approval;
        approval.Record[DigestKey] = DigestOf(component.Text);
        component.Root["metadata"]["name"].Warn(
            $"creates a {kind.Text}, so only someone who can write ConfigMaps in {Inventory.ComponentsNamespace} can publish it");
        return approval;
    }

    /// <param name="objects">The rendered ones, because a placeholder can be the kind.</param>
    /// <param name="at">Where errors are reported.</param>
    public void Check(Component component, Author author, JsonObject[] objects, Field at)
    {
        if (author == Author.Trusted || context.TrustsNamespace) return;
        // The Secret of generated passwords comes first, and has no template.
        foreach (var (root, template) in objects.Reverse().Zip(component.Spec["objects"].Children.Reverse()))
        {
            var kind = root["kind"].AsText();
            if (EditRole.Writes(kind)) continue;
            if (author == Author.User)
                at.Error($"the component {component.Name} would create a {kind}, which the role edit cannot, and users of the namespace "
                    + $"{context.Namespace} can change it or what needs it: have an administrator check that and publish it again");
            else if (Placeholders.In(template).Any(each => each.Placeholder.Steps[0] != "instance"))
                at.Error($"the component {component.Name} would create a {kind} from values that users of the namespace "
                    + $"{context.Namespace} can change: name the workloads and components that give them with -f");
        }
    }

    Inventory? StoredApproval(string @namespace, string component)
    {
        var wanted = (FileFormats.Approval, Inventory.ComponentsNamespace, NameOf(@namespace, component));
        return context.Applied.FirstOrDefault(stored => (stored.Format, stored.Namespace, stored.Name) == wanted);
    }

    static string NameOf(string @namespace, string component) => DigestOf($"{@namespace}/{component}")[..40];

    static string DigestOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
