using System.Text.RegularExpressions;

namespace ActorCluster.Workflows;

/// <summary>Records the classes of an exception, and compares them with those that workflow code selects.</summary>
static partial class ErrorTypes
{
    /// <summary>Returns an error that has only the classes of an exception.</summary>
    public static Error Of(Type exception)
    {
        var error = new Error();
        for (var type = exception; type.BaseType is { } parent; type = parent)
        {
            error.Types_.Add(type.ToString().Split('[')[0]);
            error.QualifiedTypes.Add(AssemblyDetails().Replace(type.AssemblyQualifiedName!, ""));
        }

        return error;
    }

    /// <summary>Returns an error that has only the classes of an exception that another process has thrown.</summary>
    public static Error Of(string fullName)
    {
        var loaded = AppDomain.CurrentDomain.GetAssemblies().Select(assembly => assembly.GetType(fullName)).OfType<Type>().FirstOrDefault();
        return loaded is null ? new Error { Types_ = { fullName, typeof(Exception).ToString() } } : Of(loaded);
    }

    public static bool Includes(Error error, Type selected) => error.Types_.Index().Any(
        stored => ShortNameOf(stored.Item) == selected.Name && !IsAnotherType(error.QualifiedTypes.ElementAtOrDefault(stored.Index), selected));

    static string ShortNameOf(string fullName) => fullName[(fullName.LastIndexOfAny(['.', '+']) + 1)..];

    /// <summary>
    /// A class that no longer exists is taken to have moved. The lookup loads its assembly, so that a replay, which runs no step, gets the same
    /// result. Release 0.4.0 recorded no assemblies, and its histories must keep the results that they had.
    /// </summary>
    static bool IsAnotherType(string? qualifiedName, Type selected) =>
        qualifiedName is not null
        && Type.GetType(qualifiedName) is { } thrown
        && thrown.ToString() != selected.ToString()
        && !WorkflowType.AreCopies(thrown, selected);

    [GeneratedRegex(@", (Version|Culture|PublicKeyToken)=[^,\]]*", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex AssemblyDetails();
}
