using System.Reflection;

namespace ActorCluster;

/// <summary>
/// Names the call of a method that a redeclaration hides: <c>/Shop.IRetail@.Shop.IBoth/Price</c> is <c>IRetail.Price</c> on a reference to
/// <c>IBoth</c>. Only the namespace differs from the name of the redeclaration. Sends and reminders keep the interface, because they store the
/// name.
/// </summary>
static class UpcastNames
{
    const string Separator = "@.";

    /// <param name="declaring">The name of the interface that declares the hidden method.</param>
    /// <param name="method">The wire name of the redeclaration.</param>
    public static string Join(string declaring, string method) => $"/{declaring}{Separator}{method.AsSpan(1)}";

    /// <summary>Returns the arguments of <see cref="Join"/>, or null for any other name.</summary>
    public static (string Declaring, string Method)? Split(string name) =>
        name.StartsWith('/') && name.LastIndexOf(Separator, StringComparison.Ordinal) is > 0 and var at
            ? (name[1..at], $"/{name.AsSpan(at + Separator.Length)}")
            : null;

    /// <summary>Returns the name that callers send for an interface, which need not be a grain interface.</summary>
    public static string Of(Type declaring)
    {
        var name = (declaring.IsGenericType ? declaring.GetGenericTypeDefinition() : declaring).FullName!.Replace('+', '.');
        if (declaring.GetCustomAttribute<WireNameAttribute>()?.Name is { } pinned)
            name = pinned.Contains('.') ? pinned : name[..(name.LastIndexOf('.') + 1)] + pinned;
        else if (name.LastIndexOf('`') is var arity && arity > name.LastIndexOf('.')) name = name[..arity];
        return name + GenericGrains.SuffixOf(declaring);
    }

    /// <summary>Returns whether a name is that of an interface in any namespace, or one of its aliases.</summary>
    public static bool Resembles(string name, Type declaring) => declaring.GetCustomAttributes<WireAliasAttribute>()
        .Select(alias => alias.Name + GenericGrains.SuffixOf(declaring)).Prepend(Of(declaring))
        .Any(known => WithoutNamespace(known) == WithoutNamespace(name));

    static string WithoutNamespace(string name) => name[(name.LastIndexOf('.') + 1)..];
}
