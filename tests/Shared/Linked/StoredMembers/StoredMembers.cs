using System.CodeDom.Compiler;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Serialization;

namespace ActorCluster.Testing;

/// <summary>Describes what the serializer stores of each type in a state, which includes all that it infers from the type's code.</summary>
static class StoredMembers
{
    /// <summary>Returns a line for each type that declares fields, followed by an indented line for each of its members.</summary>
    /// <param name="assembly">The assembly of the types.</param>
    /// <param name="namespaces">The namespaces to list. A type whose base class is in another namespace of the assembly is omitted.</param>
    public static IEnumerable<string> Of(Assembly assembly, string[] namespaces)
    {
        var catalog = new CodecCatalog(JsonSerializerOptions.Default, Purpose.State);
        return
            from declared in assembly.GetTypes().OrderBy(type => type.FullName, StringComparer.Ordinal)
            where TypeRules.Hierarchy(declared).All(level => level.Assembly != assembly || namespaces.Contains(level.Namespace))
            where IsHandWrittenData(declared)
            let name = declared.FullName![(declared.Namespace!.Length + 1)..]
            from line in Describe(catalog, declared).Select(member => "  " + member).Prepend(name)
            select line;
    }

    static bool IsHandWrittenData(Type type) =>
        !type.IsEnum && !type.FullName!.Contains('<', StringComparison.Ordinal) && !type.Name.EndsWith("Tests", StringComparison.Ordinal)
        && !type.IsDefined(typeof(GeneratedCodeAttribute)) && !type.IsAssignableTo(typeof(IGrain)) && MemberDiscovery.FieldsOf(type).Any(IsListed);

    /// <summary>The private members of .NET and of ActorCluster may change.</summary>
    static bool IsListed(MemberInfo? member) => member?.DeclaringType is not { } owner
        || (!TypeRules.IsFramework(owner) && owner.Assembly.GetName().Name!.Split('.') is not (["ActorCluster"] or ["ActorCluster", _]));

    static List<string> Describe(CodecCatalog catalog, Type declared)
    {
        var lines = new List<string>();
        try
        {
            var arguments = Array.ConvertAll(declared.GetGenericArguments(), ArgumentFor);
            var type = arguments.Length == 0 ? declared : declared.MakeGenericType(arguments);
            var excluded = MemberDiscovery.FieldsOf(type).Except(MemberDiscovery.DataFields(type)).Where(IsListed);
            lines.AddRange(excluded.Select(field => $"excludes {field.Name}"));
            if (type.IsAbstract) return lines;
            var codec = catalog.For(type);
            lines.AddRange(codec is ObjectCodec objects ? Describe(objects.Contract) : [$"uses {codec.GetType().Name}"]);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or ArgumentException or JsonException)
        {
            lines.Add($"throws {e.GetType().Name}");
        }

        return lines;
    }

    static Type ArgumentFor(Type parameter) =>
        parameter.GenericParameterAttributes.HasFlag(GenericParameterAttributes.ReferenceTypeConstraint) ? typeof(string) : typeof(int);

    static IEnumerable<string> Describe(ObjectContract contract)
    {
        foreach (var member in contract.Members.Where(member => IsListed(member.Source))) yield return Describe(member);
        foreach (var field in contract.RestoredFields.Where(IsListed)) yield return $"restores {field.Name}";
        foreach (var cache in contract.Caches.Where(cache => IsListed(cache.Field))) yield return $"caches in {cache.Field.Name}";
        if (contract.Hash is not null) yield return "computes its hash code again";
    }

    static string Describe(StoredMember member)
    {
        string?[] facts =
        [
            $"{(member.IsStored ? "stores" : member.Get is null ? "only reads" : "only writes")} {member.Name}",
            member.Field is { } field && CompilerNames.SourceName(field) != member.Name ? $"from {field.Name}" : null,
            member is { IsStored: true, Field: null } ? "through accessors" : null,
            member.FieldName is { } own && own != member.Name ? $"also known as {own}" : null,
            member.NotesField ? "with a note" : null,
            member.FallbackName is { } fallback ? $"or reads {fallback}" : null,
            member.IsGenerated ? "generated" : null,
            member is { IsStored: false, HasConstantGetter: true } ? "deterministic" : null,
        ];
        return string.Join(", ", facts.OfType<string>());
    }
}
