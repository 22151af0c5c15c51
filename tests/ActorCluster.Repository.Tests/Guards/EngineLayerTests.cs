using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>
/// Checks that the folders of the grain engine have no dependency cycle. The namespaces of public types do not follow the folders, so the test
/// resolves each name with the compiler.
/// </summary>
public sealed class EngineLayerTests
{
    const string Assembly = "ActorCluster.Grains";
    const string Root = "(root)";

    const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    /// <summary>Each layer may use only the layers before it.</summary>
    static readonly string[] Layers = ["Model", "Diagnostics", "Storage", "Turns", "BuiltIn", "Execution", "Hosting", "Features", Root];

    static readonly Lazy<List<SyntaxTree>> Trees = new(Parse);
    static readonly Lazy<List<Dependency>> Dependencies = new(FindDependencies);

    [Fact]
    public void No_folder_uses_a_higher_layer()
    {
        Assert.Contains(Dependencies.Value, dependency => dependency is { From: "Execution", To: "Turns" });
        var upward = Dependencies.Value.Where(dependency => LayerOf(dependency.To) > LayerOf(dependency.From)).ToList();
        Assert.True(upward.Count == 0, string.Join('\n', upward));
    }

    [Fact]
    public void A_file_without_public_types_has_the_namespace_of_its_layer_or_feature() => Assert.Empty(
        from tree in Trees.Value
        from declared in tree.GetCompilationUnitRoot().Members.OfType<FileScopedNamespaceDeclarationSyntax>()
        where !declared.Members.Any(type => type.Modifiers.Any(SyntaxKind.PublicKeyword))
        let folder = FolderOf(tree.FilePath)
        where declared.Name.ToString() != (folder == Root ? Assembly : $"{Assembly}.{folder.Replace('/', '.')}")
        select tree.FilePath);

    [Fact]
    public void The_folders_have_no_cycle()
    {
        var remaining = Dependencies.Value.ToList();
        while (remaining.Count > 0)
        {
            var users = remaining.Select(dependency => dependency.From).ToHashSet(StringComparer.Ordinal);
            var leaves = remaining.RemoveAll(dependency => !users.Contains(dependency.To));
            Assert.True(leaves > 0, $"These folders are in a cycle or depend on one: {string.Join(", ", users)}");
        }
    }

    static List<SyntaxTree> Parse()
    {
        var project = Path.Combine(SourceTree.Root, "src", Assembly);
        return
        [
            .. from path in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
               let file = Path.GetRelativePath(project, path)
               where FolderOf(file) is not ("obj" or "bin")
               select CSharpSyntaxTree.ParseText(File.ReadAllText(path), path: file),
        ];
    }

    static List<Dependency> FindDependencies()
    {
        var trees = Trees.Value;
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileNameWithoutExtension(path) != Assembly)
            .Select(path => MetadataReference.CreateFromFile(path));
        var compilation = CSharpCompilation.Create(Assembly, [.. trees, CSharpSyntaxTree.ParseText(ImplicitUsings)], references);
        var declared = trees.SelectMany(tree => NamesIn(tree).Select(name => (name, folder: FolderOf(tree.FilePath))))
            .Distinct().ToLookup(entry => entry.name, entry => entry.folder, StringComparer.Ordinal);
        return [.. trees.SelectMany(tree => DependenciesOf(compilation.GetSemanticModel(tree), declared)).Distinct()];
    }

    /// <summary>Returns the names through which code can first reach a file. Any other member belongs to a type that some code must name.</summary>
    static IEnumerable<string> NamesIn(SyntaxTree tree) =>
        from node in tree.GetRoot().DescendantNodes(parent => parent is not (BlockSyntax or ExpressionSyntax))
        where node is BaseTypeDeclarationSyntax or DelegateDeclarationSyntax || IsReachableWithoutItsType(node)
        from token in node.ChildTokens()
        where token.IsKind(SyntaxKind.IdentifierToken)
        from name in (string[])[token.Text, token.Text.Replace("Attribute", "", StringComparison.Ordinal)]
        select name;

    static bool IsReachableWithoutItsType(SyntaxNode node) =>
        node is MethodDeclarationSyntax { ParameterList.Parameters: [{ Modifiers: [{ Text: "this" }, ..] }, ..] }
        || (node is MemberDeclarationSyntax or VariableDeclaratorSyntax
            && node.FirstAncestorOrSelf<TypeDeclarationSyntax>()?.Modifiers.Any(SyntaxKind.PartialKeyword) == true);

    /// <summary>Binding is slow, and the use of a lower layer is always allowed.</summary>
    static bool NeedsBinding(string from, string to) => from != to && LayerOf(to) >= LayerOf(from);

    static IEnumerable<Dependency> DependenciesOf(SemanticModel file, ILookup<string, string> declared) =>
        from name in file.SyntaxTree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
        let path = file.SyntaxTree.FilePath
        where name.Parent is ParameterSyntax || declared[name.Identifier.Text].Any(folder => NeedsBinding(FolderOf(path), folder))
        let symbol = file.GetSymbolInfo(name).Symbol
        where symbol is not (null or INamespaceSymbol)
        from declaration in symbol.DeclaringSyntaxReferences
        let dependency = new Dependency(FolderOf(path), FolderOf(declaration.SyntaxTree.FilePath), $"{path} uses {symbol.Name}")
        where dependency.From != dependency.To
        select dependency;

    static string FolderOf(string file) => file.Split(Path.DirectorySeparatorChar) switch
    {
        ["Features", var feature, _, ..] => $"Features/{feature}",
        [var folder, _, ..] => folder,
        _ => Root,
    };

    static int LayerOf(string folder)
    {
        var layer = folder.Split('/')[0];
        Assert.Contains(layer, Layers);
        return Array.IndexOf(Layers, layer);
    }

    sealed record Dependency(string From, string To, string Reason);
}
