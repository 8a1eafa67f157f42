using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Gossip.Architecture;

/// <summary>
/// Only one directory knows of releases. Elsewhere a release may be stored, sent, shown, or passed to that directory's code, but no
/// expression may look at it. So the gates of an upgrade are in one place, and the next release can delete them.
/// </summary>
public sealed class ReleaseTests
{
    const string Directory = "src/Gossip.Core/Upgrades/";

    /// <summary>Methods that decide nothing by their argument, or that belong to the directory.</summary>
    static readonly string[] Sinks =
        ["JoinCheck.", "Gates.", "Releases.IsValid", "Codec.WriteText", "StableHash.Of", "text.Series().Label"];

    /// <summary>These have the release of a container engine or of a kernel, which is no release of Gossip.</summary>
    static readonly string[] OtherReleases = ["src/Gossip.Runtimes.Docker/"];

    [Fact]
    public void No_code_outside_the_directory_decides_by_a_release()
    {
        var decisions =
            from file in Repository.Sources("src")
            let path = Repository.Relative(file)
            where !OtherReleases.Append(Directory).Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal))
            let text = File.ReadAllText(file)
            where text.Contains("Release", StringComparison.Ordinal) || text.Contains("OldestPeer", StringComparison.Ordinal)
            from decision in Decisions(text)
            select $"{path}:{decision}";

        Assert.Equal("", string.Join('\n', decisions));
    }

    [Fact]
    public void The_join_is_checked_in_one_place() =>
        Assert.Equal(["Membership/Joining/RejectedPeers.cs"], RoutingTests.FilesWith(@"\bJoinCheck\.WhyRejected\b", "src/Gossip.Core"));

    [Theory]
    [InlineData("""if (member.Release == "0.6.0") Skip();""", true)]
    [InlineData("""var isOld = member.Release.StartsWith("0.6.");""", true)]
    [InlineData("""var isOld = member is { Release: "0.6.0" };""", true)]
    [InlineData("""var isOld = Find(id)?.Release != Releases.Current;""", true)]
    [InlineData("""var release = member.Release;""", true)]
    [InlineData("""var isOld = IsOld(member.Release);""", true)]
    [InlineData("""var isOld = Releases.IsNewer(one, other);""", true)]
    [InlineData("""var isOld = shown.Version == JoinCheck.OldestPeer;""", true)]
    [InlineData("""if (Gates.ReadsFences(member.Release)) Send();""", false)]
    [InlineData("""json["version"] = member.Release; Log($"runs {member.Release}");""", false)]
    [InlineData("""var copy = record with { Release = member.Release }; gate.Release(); gate?.Release();""", false)]
    public void A_decision_is_told_from_a_copy(string code, bool isDecision) => Assert.Equal(isDecision, Decisions(code).Any());

    static IEnumerable<string> Decisions(string code) =>
        from name in CSharpSyntaxTree.ParseText(code).GetRoot().DescendantNodes().OfType<IdentifierNameSyntax>()
        let use = Whole(name)
        where IsComparison(use) || (IsRelease(name, use) && !IsOnlyPassedOn(use))
        select $"{name.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {use.Parent}";

    static bool IsComparison(SyntaxNode use) => $"{use}" is "Releases.IsNewer" or "Releases.IsAtLeast";

    static bool IsRelease(IdentifierNameSyntax name, SyntaxNode use)
    {
        var text = $"{use}";
        if (text is "Releases.Current" or "Releases.Unreported" or "JoinCheck.OldestPeer") return true;

        // Locks and other resources have a method or an enum member of this name.
        var isMethod = use.Parent is InvocationExpressionSyntax;
        var isEnumMember = use is MemberAccessExpressionSyntax { Expression: IdentifierNameSyntax type } && char.IsUpper($"{type}"[0]);
        return name.Identifier.Text == "Release" && !isMethod && !isEnumMember;
    }

    /// <summary>The name with what precedes it, such as <c>Find(id)?.Release</c>.</summary>
    static SyntaxNode Whole(SyntaxNode name) => name.Parent switch
    {
        MemberAccessExpressionSyntax access when access.Name == name => Whole(access),
        MemberBindingExpressionSyntax binding => Whole(binding),
        ConditionalAccessExpressionSyntax access when access.WhenNotNull == name => access,
        _ => name,
    };

    static bool IsOnlyPassedOn(SyntaxNode use) => use.Parent switch
    {
        InterpolationSyntax or EqualsValueClauseSyntax { Parent: PropertyDeclarationSyntax } => true,
        AssignmentExpressionSyntax => true,
        ConditionalExpressionSyntax choice when choice.Condition != use => true,
        ArgumentSyntax { Parent.Parent: BaseObjectCreationExpressionSyntax } => true,
        ArgumentSyntax { Parent.Parent: InvocationExpressionSyntax call } =>
            Sinks.Any(sink => $"{call.Expression}".StartsWith(sink, StringComparison.Ordinal)),
        _ => false,
    };
}
