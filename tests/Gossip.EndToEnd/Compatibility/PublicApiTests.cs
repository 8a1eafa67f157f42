using System.Collections;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>
/// The packages keep the names and defaults that the last release's manual shows. Other public members may change.
/// <c>ReleasedManualTests</c> compiles that manual's examples, which checks the signatures and namespaces.
/// </summary>
[SystemTest]
public sealed partial class PublicApiTests
{
    /// <summary>The manual has these words only for something else, such as an event's reason, a status or another type's member.</summary>
    static readonly string[] Homonyms =
    [
        "DiskFull", "Evicted", "Uid", "GossipNode.Address", "GossipNode.Id", "GossipNode.Pods", "GossipNode.LookAsync",
        "NodeFacts.Images", "PodTemplate.Images", "PodTemplate.RestartPolicy", "RuntimeFacts.Address", "RuntimeFacts.Node",
        "IPodRuntime.StopAsync", "DockerRuntime.StopAsync", "ProcessRuntime.StopAsync",
        // It names these types, but never constructs one.
        "PodTemplate.PodTemplate", "NodeFacts.NodeFacts", "DockerRuntime.DockerRuntime", "ProcessRuntime.ProcessRuntime",
    ];

    [Fact]
    public void Every_type_and_member_that_the_manual_shows_is_still_declared()
    {
        var shown = Shown(Declarations(Releases.Latest));

        ReleasedFacts.AssertKept(shown, Declarations().Select(declaration => declaration.Key));
        Assert.Contains("GossipOptions.DataFolder", shown);
        Assert.Contains("GossipServices.AddGossip", shown);
        Assert.DoesNotContain("GossipNode.ChangesSinceAsync", shown);
        Assert.DoesNotContain("Member.Capacity", shown);
    }

    [Fact]
    public void Every_public_type_is_in_scope_after_using_Gossip_unless_users_never_name_it()
    {
        string[] expected =
        [
            "ChangeVoters", "ClusterView", "IPodNetwork", "IPodRuntime", "Member", "NodeView", "Reply", "Request", "RuntimeFacts",
            "VotersAre",
            // The manual of 0.6.0 writes the full name. Today's calls UseMachineNetwork and UseLoopbackNetwork.
            "LoopbackNetwork", "MachineNetwork",
        ];

        var elsewhere = Declarations().Where(one => one.IsType && one.Owner.StartsWith("Gossip.", StringComparison.Ordinal));

        Assert.Equal(expected.Order(), elsewhere.Select(type => type.Name).Order());
    }

    [Fact]
    public async Task The_options_that_the_manual_shows_keep_their_defaults()
    {
        var released = Defaults(await Releases.DirectoryAsync(Releases.Latest));

        ReleasedFacts.AssertKept(released, Defaults(AppContext.BaseDirectory));
        Assert.Contains("GossipOptions.Cluster = gossip", released);
    }

    /// <param name="Owner">The type of a member, or the namespace of a type.</param>
    /// <param name="Uses">The types in its signature.</param>
    sealed record Declaration(string Owner, string Name, bool IsType, bool IsExtension, string[] Uses)
    {
        /// <summary>Without the namespace, because a type may move to <c>Gossip</c>.</summary>
        public string Key => IsType ? Name : $"{LastPart(Owner)}.{Name}";
    }

    /// <summary>
    /// The manual shows a member by its name. The member's type is named too, or is in the signature of a member that is shown, as that of
    /// a lambda's parameter is.
    /// </summary>
    static HashSet<string> Shown(Declaration[] declarations)
    {
        var named = Array.FindAll(declarations, one => ReleasedManual.Shows(one.Name) && !Homonyms.Contains(one.Key));
        var types = named.Where(declaration => declaration.IsType).Select(type => type.Key).ToHashSet();
        HashSet<string> shown = [.. types];
        for (var before = -1; before != types.Count;)
        {
            before = types.Count;
            foreach (var member in named.Where(one => one.IsExtension || types.Contains(LastPart(one.Owner))))
            {
                shown.Add(member.Key);
                types.UnionWith(member.Uses);
            }
        }
        return shown;
    }

    /// <summary>The build fails unless these files match the code.</summary>
    static Declaration[] Declarations(params string[] commit) =>
    [
        .. from line in ReleasedManual.Git(["grep", "-h", "", .. commit, "--", "src/*/PublicAPI.*.txt"]).Split('\n')
           let match = DeclaredName().Match(TypeParameters().Replace(line, ""))
           where match.Success
           select new Declaration(
               match.Groups["owner"].Value, match.Groups["name"].Value, IsType: match.Groups["rest"].Length == 0,
               IsExtension: line.Contains("(this ", StringComparison.Ordinal),
               [.. GossipType().Matches(match.Groups["rest"].Value).Select(type => LastPart(type.Value))]),
    ];

    static string LastPart(string name) => name[(name.LastIndexOf('.') + 1)..];

    static string[] Defaults(string directory)
    {
        var build = new BuildAssemblies(directory);
        var libraries = Directory.GetFiles(directory, "Gossip.*.dll").Select(file => Path.GetFileNameWithoutExtension(file))
            .Where(name => File.Exists(Path.Combine(Releases.Repository, "src", name, "PublicAPI.Shipped.txt")));
        return
        [
            .. from type in libraries.SelectMany(name => build[name].GetExportedTypes())
               where type.Name.EndsWith("Options", StringComparison.Ordinal) && type.GetConstructor([]) is not null
               let options = Activator.CreateInstance(type)
               from property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
               where ReleasedManual.Shows(property.Name)
               let value = property.GetValue(options)
               // Timings are tuned from release to release, and resources are the machine's.
               where value is null or IConvertible or TimeSpan or ICollection
               select $"{type.Name}.{property.Name} = {(value is ICollection items ? $"{items.Count} items" : value)}",
        ];
    }

    [GeneratedRegex(@"<T\w*(, T\w*)*>")]
    private static partial Regex TypeParameters();

    [GeneratedRegex(@"^([a-z]+ )*(?<owner>[\w.]+?)\.(?<name>\w+)(?<rest>(\.(get|set|init)| |\().*)?$")]
    private static partial Regex DeclaredName();

    [GeneratedRegex(@"\bGossip\.[\w.]+")]
    private static partial Regex GossipType();
}
