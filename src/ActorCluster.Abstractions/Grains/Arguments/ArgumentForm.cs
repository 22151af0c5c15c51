using System.Text.Json;

namespace ActorCluster;

/// <summary>
/// Decides whether JSON without a <see cref="CallSignature"/> is the bare value of the first parameter or an object of named arguments. Such JSON
/// is written by hand, or release 0.2.0 has stored it. The two forms look alike when the first parameter is a record or a dictionary.
/// </summary>
static class ArgumentForm
{
    public static bool IsNamed(MethodContract method, JsonElement json, bool isHandWritten)
    {
        if (json.ValueKind != JsonValueKind.Object) return false;
        // A bare value needs a first parameter, and could not supply a later one.
        if (method.Parameters.Count == 0 || method.Parameters.Skip(1).Any(p => p.IsRequired)) return true;

        var first = method.Parameters[0];
        var names = JsonMembers.DataOf(json).Select(property => property.Name).ToList();
        // If the first parameter's type has known members, as a record does, the names show which form is meant.
        if (JsonMembers.Of(first.Type, json, method.Options) is { } members)
        {
            // A name of the parameter that is no member of its type can only name the argument.
            if (names.Exists(name => first.Matches(name) && !members.ContainsKey(name))) return true;

            // As a bare value, an object without any of the members would become a record of default values. For an only parameter, hand-written
            // JSON stays bare, so that the error names the unknown member.
            var hasOnlyForeignNames = names.Count > 0 && members.Count > 0 && !names.Exists(members.ContainsKey);
            if (hasOnlyForeignNames) return !isHandWritten || method.Parameters.Count > 1;

            // Nothing names the only parameter.
            if (method.Parameters.Count == 1 && !names.Exists(first.Matches)) return false;
        }

        // If the JSON is valid in both forms, the form that callers of this same version send wins.
        return method.Parameters.Count == 1 ? IsOnlyValidAsNamed(first, json, names) : NamesOneOfSeveral(method, json, names, isHandWritten);
    }

    /// <summary>Decides for a method with one parameter, whose callers send a bare value.</summary>
    static bool IsOnlyValidAsNamed(ParameterContract only, JsonElement json, List<string> names)
    {
        // A dictionary with an invalid entry stays a bare value, so that the error describes the entry.
        var mayBeNamed = names.Exists(only.Matches) || !only.Accepts(JsonElement.Parse("{}"u8));
        return mayBeNamed && !only.Accepts(json);
    }

    /// <summary>Decides for a method whose later parameters are optional, so that an earlier version may have had only the first.</summary>
    static bool NamesOneOfSeveral(MethodContract method, JsonElement json, List<string> names, bool isHandWritten)
    {
        var first = method.Parameters[0];
        if (!first.Accepts(json)) return true;

        // A caller that omits no argument sends at least two names, so a single name belongs to a bare value.
        var mayOmitArguments = isHandWritten || method.Parameters.Any(p => p.IsOmittedWhenZero);
        foreach (var property in JsonMembers.DataOf(json))
        {
            if (first.Matches(property.Name)) return first.Accepts(property.Value) && (names.Count > 1 || mayOmitArguments);
        }

        // Nothing names the first parameter, so it must be one that this caller can omit, and every name must be that of a later one.
        var mayOmitFirst = !first.IsRequired || (!isHandWritten && first.IsOmittedWhenZero);
        return mayOmitArguments && mayOmitFirst && names.TrueForAll(name => method.Find(name) is not null);
    }
}
