using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Contracts;

/// <summary>One line of a contract file, <c>keyword name: value tag tag=value</c>, with the lines that belong to it.</summary>
sealed class Entry(string keyword, string name, string value = "", ISymbol? symbol = null)
{
    /// <summary>Matches the characters that have a meaning in the file or in MSBuild, which copies the text.</summary>
    static readonly Regex Reserved = new(@"[\s\p{C}#:;%|\\]");

    public string Keyword => keyword;

    public string Name { get; } = Escape(name);

    /// <summary>A type, or the number of an enum member. Empty if the line has neither.</summary>
    public string Value => value;

    public SortedSet<string> Tags { get; } = new(StringComparer.Ordinal);

    public List<Entry> Children { get; } = [];

    /// <summary>The declaration in the source code, or the line in the file.</summary>
    public Location? Location { get; init; } = symbol?.Locations.FirstOrDefault(location => location.IsInSource);

    /// <summary>For a private field in the source code, the name that it has without attributes. The file does not record it.</summary>
    public string? FieldName { get; init; }

    /// <summary>For a type in the source code, the JSON names of its public properties. The file does not record them.</summary>
    public HashSet<string> Getters { get; } = [];

    /// <summary>The name and its aliases.</summary>
    public IEnumerable<string> Names => TagValues("alias").Prepend(Name);

    public static Entry Root() => new("", "");

    public static string WithoutNamespace(string name) => name.Substring(name.LastIndexOf('.') + 1);

    public IEnumerable<Entry> All(string childKeyword) => Children.Where(child => child.Keyword == childKeyword);

    public Entry? Find(string childKeyword, string childName) => Children.Find(child => child.Keyword == childKeyword && child.Name == childName);

    public bool HasSameLine(Entry other) => other.Name == Name && other.ToString() == ToString();

    public string? Tag(string tag) => TagValues(tag).FirstOrDefault();

    public IEnumerable<string> TagValues(string tag) =>
        Tags.Where(text => text.StartsWith(tag + "=", StringComparison.Ordinal)).Select(text => text.Substring(tag.Length + 1));

    public Entry With(string flag, bool isSet)
    {
        if (isSet) Tags.Add(flag);
        return this;
    }

    /// <summary>Adds a tag for each value that is not null.</summary>
    public Entry With(string tag, params IEnumerable<string?> values)
    {
        Tags.UnionWith(values.OfType<string>().Select(text => $"{tag}={Escape(text)}"));
        return this;
    }

    public Entry With(IEnumerable<Entry> children)
    {
        Children.AddRange(children);
        return this;
    }

    public override string ToString() => string.Join(" ", Tags.Prepend(Value.Length == 0 ? $"{Keyword} {Name}" : $"{Keyword} {Name}: {Value}"));

    public static string Escape(string text) => text.Length == 0 ? "{}" : Reserved.Replace(text, match => $"{{{(int)match.Value[0]:X}}}");
}
