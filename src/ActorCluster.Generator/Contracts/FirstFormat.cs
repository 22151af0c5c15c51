namespace ActorCluster.Generator.Contracts;

/// <summary>
/// Reads the files of release 0.5.0 and earlier, which have no <c>format</c> line. They lack events and some fields, and they name a field after the
/// getter that returned it, as in <c>member Items: list&lt;int&gt; alias=_orderItems</c>.
/// </summary>
static class FirstFormat
{
    /// <summary>Gives the recorded fields the names that they have in the current format.</summary>
    public static void RenameFields(Entry recorded, Entry current)
    {
        // A type that was renamed or moved is among the new ones.
        var ofNewTypes = current.All("type").Where(type => recorded.Find("type", type.Name) is null).SelectMany(type => type.Children).ToList();
        foreach (var old in recorded.All("type"))
        {
            var members = current.Find("type", old.Name)?.Children ?? ofNewTypes;
            for (var i = 0; i < old.Children.Count; i++) old.Children[i] = Renamed(old.Children[i], members);
        }
    }

    static Entry Renamed(Entry member, List<Entry> current)
    {
        if (member.Keyword != "member" || member.Names.LastOrDefault(IsFieldName) is not { } fieldName) return member;
        if (current.Exists(other => other.Name == member.Name && other.Value == member.Value)) return member;
        var fields = current.FindAll(other => other.FieldName == fieldName);
        var field = fields.Find(other => other.Value == member.Value) ?? fields.FirstOrDefault();

        // The type depended on whether a getter with a converter returned the field.
        var value = field?.Keyword == "member" && IsConverted(member) != IsConverted(field) ? field.Value : member.Value;
        var renamed = new Entry("member", field?.Name ?? fieldName, value) { Location = member.Location };
        return renamed.With("required", member.Tags.Contains("required")).With("getter", member.Name == fieldName ? null : member.Name);
    }

    static bool IsFieldName(string name) => name.StartsWith("_", StringComparison.Ordinal);

    static bool IsConverted(Entry member) => member.Value.StartsWith("converter<", StringComparison.Ordinal) || member.Value.Contains("~EnumNames");
}
