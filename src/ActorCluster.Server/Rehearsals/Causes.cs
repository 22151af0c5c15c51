using ActorCluster.Grains.Turns;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Rehearsals;

/// <summary>Describes what is wrong with a stored value by the names in the code, and never by the data.</summary>
static class Causes
{
    const int MaxNameLength = 64;

    /// <summary>Returns an exception's type, member and line of application code. Its message may quote the value, so that is left out.</summary>
    public static string Of(Exception error)
    {
        var chain = new List<Exception>();
        for (var inner = error; inner is not null; inner = inner.InnerException) chain.Insert(0, inner);
        var member = chain.Select(FailureLocation.Of).LastOrDefault(location => location is not null);
        return TypeNames.Display(chain[0].GetType())
            + (member is null ? "" : $" at {member}")
            + (ApplicationFrames.FirstIn(chain) is var (file, line) ? $" in {file}, line {line}" : "");
    }

    /// <summary>Describes each part of a stored value that its type has no member for.</summary>
    public static IEnumerable<string> LossesOf(Decoded read)
    {
        if (read.Unknown is { } unknown) return LossesOf(unknown).Distinct(StringComparer.Ordinal);
        if (read.Value is not IMessage message) return [];
        return ProtobufCodec.HasUnknownFields(message) ? [$"{message.Descriptor.FullName} lacks a stored field, or has changed its type"] : [];
    }

    static IEnumerable<string> LossesOf(UnknownProperties unknown)
    {
        foreach (var origin in unknown.Origins)
        {
            foreach (var (name, _) in origin.Unknown ?? [])
            {
                if (name.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal)) continue;

                // If a class has replaced a dictionary, the unknown names are its keys, which are data.
                var isOfClass = origin.HasDeclared && IsIdentifier(name);
                var owner = origin.Value is { } value ? TypeNames.Display(value.GetType()) : "A type";
                yield return $"{owner} does not declare {(isOfClass ? $"the stored property '{name}'" : "a stored property")}";
            }
        }
    }

    static bool IsIdentifier(string name) =>
        name is [not (>= '0' and <= '9'), ..] and { Length: <= MaxNameLength } && name.All(c => char.IsLetterOrDigit(c) || c == '_');
}
