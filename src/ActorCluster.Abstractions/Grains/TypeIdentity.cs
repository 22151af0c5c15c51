using System.Reflection;
using ActorCluster.Protocol;

namespace ActorCluster;

/// <summary>
/// Identifies the type of a message that is named without its namespace, so that the type can move. A discriminator distinguishes namesakes, such as
/// <c>OrderEvents.Deleted</c> and <c>UserEvents.Deleted</c>. It is a hash of the type's full name. It follows the JSON as whitespace, so that earlier
/// releases and other JSON parsers ignore it.
/// </summary>
/// <param name="type">The type.</param>
/// <param name="areCopies">Returns whether two namesakes count as one type. By default, none do.</param>
sealed class TypeIdentity(Type type, Func<Type, Type, bool>? areCopies = null)
{
    const int Digits = 20;

    byte[][]? _namesakes;

    /// <summary>Gets the text that follows the JSON. It is empty for a type with an explicit wire name, because that name is unambiguous.</summary>
    public byte[] Discriminator { get; } = HasWireName(type) ? [] : DiscriminatorOf(type.ToString());

    static ReadOnlySpan<byte> Marker => "\r \r"u8;

    static ReadOnlySpan<byte> Symbols => " \t\n"u8;

    /// <summary>Returns the wire name of a type, or else its name without the namespace, the enclosing class and the type arguments.</summary>
    public static string ShortNameOf(Type type) => type.GetCustomAttribute<WireNameAttribute>()?.Name ?? type.Name.Split('`')[0];

    /// <summary>Returns the discriminator of a serialized message, which is empty if the sender added none.</summary>
    public static ReadOnlySpan<byte> DiscriminatorIn(ReadOnlySpan<byte> json)
    {
        var end = json[Math.Max(0, json.Length - Marker.Length - Digits)..];
        return end.StartsWith(Marker) ? end : [];
    }

    /// <summary>
    /// Returns whether a message with this type's name is of this type. If the sender's type does not exist in this process, it is taken to be this
    /// type before or after a move.
    /// </summary>
    public bool Accepts(ReadOnlySpan<byte> json)
    {
        var sent = DiscriminatorIn(json);
        if (Discriminator.Length == 0 || sent.IsEmpty || sent.SequenceEqual(Discriminator)) return true;
        _namesakes ??= [.. FullNamesLike(type, (_, _) => true).Except(FullNamesLike(type, AreCopies)).Select(DiscriminatorOf)];
        foreach (var namesake in _namesakes)
        {
            if (sent.SequenceEqual(namesake)) return false;
        }

        return true;
    }

    static bool HasWireName(Type type) => type.IsDefined(typeof(WireNameAttribute));

    static byte[] DiscriminatorOf(string fullName)
    {
        var hash = StableHash.Of(fullName);
        byte[] text = [.. Marker, .. new byte[Digits]];
        for (var i = Marker.Length; i < text.Length; i++, hash /= 3) text[i] = Symbols[(int)(hash % 3)];
        return text;
    }

    /// <summary>Returns what <see cref="Type.ToString"/> is for a type, and with it or its type arguments replaced by selected namesakes.</summary>
    static IEnumerable<string> FullNamesLike(Type type, Func<Type, Type, bool> selects)
    {
        if (type.GetElementType() is { } element)
        {
            var brackets = type.ToString()[element.ToString().Length..];
            return FullNamesLike(element, selects).Select(name => name + brackets);
        }

        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        var namesakes = HasWireName(definition) ? [] : NamesakesOf(definition).Where(other => selects(definition, other));
        var names = namesakes.Append(definition).Select(found => found.FullName!).Distinct();
        foreach (var (index, argument) in type.GenericTypeArguments.Index())
        {
            var separator = index == 0 ? '[' : ',';
            var arguments = FullNamesLike(argument, selects).ToList();
            names = names.SelectMany(_ => arguments, (start, next) => start + separator + next);
        }

        return type.IsGenericType ? names.Select(name => name + ']') : names;
    }

    static IEnumerable<Type> NamesakesOf(Type type) =>
        from assembly in AppDomain.CurrentDomain.GetAssemblies()
        where assembly.FullName?.StartsWith("System.", StringComparison.Ordinal) == false
        from other in TypesOf(assembly)
        where other.Name == type.Name
        select other;

    static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }

    bool AreCopies(Type one, Type other) => areCopies?.Invoke(one, other) == true;
}
