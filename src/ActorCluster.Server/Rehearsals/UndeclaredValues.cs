using System.Collections;
using ActorCluster.Grains.Turns;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Rehearsals;

/// <summary>
/// Describes the parts of a stored value that its type has no member for. They stay stored, and a member that was removed looks like one that a
/// later version has added. Only a declared member that the stored object lacks suggests a rename, whose value the code would miss.
/// </summary>
static class UndeclaredValues
{
    const int MaxNameLength = 64;

    /// <param name="read">The value.</param>
    /// <param name="where">The words that follow the name of a property, to name its collection.</param>
    public static IEnumerable<(RehearsalOutcome Outcome, string Cause)> Of(Decoded read, string where = "")
    {
        if (read.Unknown is { } unknown) return unknown.Origins.SelectMany(origin => Of(origin, where)).Distinct();
        return read.Value is IMessage message ? Of(message, where).Distinct() : [];
    }

    static IEnumerable<(RehearsalOutcome, string)> Of(Origin origin, string where)
    {
        if (origin.Unknown is null) yield break;
        var properties = origin.Unknown.FindAll(property => !property.Key.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal));
        var owner = origin.Value is { } value ? TypeNames.Display(value.GetType()) : "A type";

        // A member that this build would omit too may be absent for that reason.
        var missing = (origin.Missing ?? []).ToLookup(member => origin.Value is { } value && member.Omits(value, member.Get!(value)));
        var (omitted, expected) = (missing[true], missing[false]);
        var unexplained = expected.FirstOrDefault(member => !properties.Exists(property => Fits(member, property.Value)));
        foreach (var (name, json) in properties)
        {
            // If a class has replaced a dictionary, the unknown names are its keys, which are data.
            var isNamed = origin.HasDeclared && IsIdentifier(name);
            var cause = $"{owner} does not declare {(isNamed ? $"the stored property '{name}'" : "a stored property")}{where}";
            if (json is [(byte)'n', ..]) yield return (RehearsalOutcome.Unread, cause);
            else if (expected.Where(member => !origin.HasDeclared || Fits(member, json)).ToList() is [_, ..] successors)
                yield return (RehearsalOutcome.LosesValue, $"{cause}, and {Absence(successors)}{(isNamed ? Remedy(name) : "")}");
            else if ((unexplained ?? omitted.FirstOrDefault(member => Fits(member, json))) is { } suspect)
                yield return (RehearsalOutcome.Unchecked, $"{cause}, and {Absence([suspect])}. If one replaces the other, the value is lost");
            else yield return (RehearsalOutcome.Unread, cause);
        }
    }

    static string Absence(IEnumerable<StoredMember> members) =>
        $"no value is stored for {string.Join(" or ", members.Select(member => $"'{member.Name}'"))}";

    static string Remedy(string name) => $". If it was renamed, add [WireName(\"{name}\")]";

    /// <summary>Returns whether a member may have written JSON that begins like this. A converter can write anything.</summary>
    static bool Fits(StoredMember member, byte[] json) => (char)json[0] is var first && (first == 'n' || member.Codec.Underlying switch
    {
        ObjectCodec or DictionaryCodec => first == '{',
        CollectionCodec => first == '[',
        ScalarCodec { IsBuiltIn: true, Type: var type } when type == typeof(bool) => first is 't' or 'f',
        ScalarCodec { IsBuiltIn: true, Type: var type } when type == typeof(string) => first == '"',
        ScalarCodec { IsBuiltIn: true, Type: var type } when IsNumber(type) && member.NumberHandling is null => first is '-' or (>= '0' and <= '9'),
        _ => true,
    });

    static bool IsNumber(Type type) => !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    static bool IsIdentifier(string name) =>
        name is [not (>= '0' and <= '9'), ..] and { Length: <= MaxNameLength } && name.All(c => char.IsLetterOrDigit(c) || c == '_');

    /// <summary>Protobuf also keeps a declared field as an unknown one if it has another wire type.</summary>
    static IEnumerable<(RehearsalOutcome, string)> Of(IMessage message, string where)
    {
        if (!ProtobufCodec.HasUnknownFields(message)) yield break;
        var type = message.Descriptor;
        var rest = type.Parser.ParseFrom(message.ToByteString());
        foreach (var field in type.Fields.InFieldNumberOrder())
        {
            var value = field.Accessor.GetValue(message);
            var children = (value as IDictionary)?.Values ?? value as IList ?? new[] { value };
            foreach (var finding in children.OfType<IMessage>().SelectMany(child => Of(child, where))) yield return finding;
            field.Accessor.Clear(rest);
        }

        using var unknown = new CodedInputStream(rest.ToByteArray());
        for (uint tag; (tag = unknown.ReadTag()) != 0; unknown.SkipLastField())
        {
            var number = WireFormat.GetTagFieldNumber(tag);
            yield return type.FindFieldByNumber(number) is { } field
                ? (RehearsalOutcome.LosesValue, $"{field.FullName} has another type than the stored field {number}{where}")
                : (RehearsalOutcome.Unread, $"{type.FullName} does not declare the stored field {number}{where}");
        }
    }
}
