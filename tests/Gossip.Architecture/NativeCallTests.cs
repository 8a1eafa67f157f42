using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Gossip.Architecture;

public sealed class NativeCallTests
{
    [Fact]
    public void Each_native_call_is_declared_once()
    {
        var declarations = (
            from file in Repository.Sources("src")
            from name in EntryPoints(File.ReadAllText(file))
            select (Name: name, File: Repository.Relative(file))).ToLookup(one => one.Name, one => one.File);

        Assert.Contains("src/Shared/SystemCalls.cs", declarations["fsync"]);
        var repeated = declarations.Where(files => files.Count() > 1).Select(files => $"{files.Key}: {string.Join(", ", files)}").ToList();
        Assert.True(repeated.Count == 0, $"Declare each of these once, in src/Shared:\n{string.Join('\n', repeated)}");
    }

    [Fact]
    public void A_call_is_known_by_its_entry_point_in_either_form() => Assert.Equal(["kill", "kill"], EntryPoints("""
        class Calls
        {
            [DllImport("libc")] static extern int kill(int process, int signal);
            [LibraryImport("libc", EntryPoint = "kill")] private static partial int Signal(int process, int signal);
        }
        """));

    static IEnumerable<string> EntryPoints(string source) => !source.Contains("Import", StringComparison.Ordinal) ? [] :
        from method in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<MethodDeclarationSyntax>()
        from attribute in method.AttributeLists.SelectMany(list => list.Attributes)
        where attribute.Name.ToString().Split('.')[^1] is "DllImport" or "LibraryImport"
        let named = attribute.ArgumentList!.Arguments.FirstOrDefault(argument => argument.NameEquals?.Name.ToString() == "EntryPoint")
        select named?.Expression.ToString().Trim('"') ?? method.Identifier.Text;
}
