using ActorCluster.Protocol.Tables;
using ActorCluster.Serialization;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Typed;

/// <summary>Parses the expressions of a typed table, and gives each comparison the order of the .NET types that it compares.</summary>
/// <param name="name">The table's name.</param>
/// <param name="mapper">The item mapper.</param>
/// <param name="itemType">The type of the items.</param>
sealed class TypedExpressions(string name, ItemMapper mapper, Type itemType)
{
    /// <summary>Parses expressions now, and returns what binds them to the table's definition once that is known.</summary>
    /// <exception cref="ExpressionException">An expression is invalid.</exception>
    public Func<TableDefinition, (ItemUpdate? Update, Condition? Condition)> Parse(
        string? update, string? condition, object? values, string parameter = "ConditionExpression")
    {
        if (update is null && condition is null && values is null) return static _ => default;
        var parsedFor = ItemMapper.InBothForms(name, () =>
        {
            var operands = values is null ? [] : mapper.ToValues(values);
            var attributes = new ExpressionAttributes(null, operands.ToDictionary(o => o.Placeholder, o => o.Value, StringComparer.Ordinal))
            {
                TakesReservedWords = true,
                OrdersStrings = true,
            };
            var change = update is null ? null : Adapt(ExpressionParser.Update(update, attributes), CodecOf);
            var test = condition is null ? null : ExpressionParser.Condition(condition, attributes, parameter);
            attributes.ThrowIfUnused();
            return (change, test, (Func<AttributeValue, Codec?>)CodecOf);

            Codec? CodecOf(AttributeValue value) => Array.Find(operands, operand => ReferenceEquals(operand.Value, value)).Codec;
        });
        return table =>
        {
            var (change, test, codecOf) = parsedFor(table);
            return (change, test is null ? null : Bind(test, table, codecOf));
        };
    }

    Condition Bind(Condition condition, TableDefinition table, Func<AttributeValue, Codec?> codecOf) => condition switch
    {
        { All: { } all } => new() { All = new Conditions { Conditions_ = { all.Conditions_.Select(c => Bind(c, table, codecOf)) } } },
        { Any: { } any } => new() { Any = new Conditions { Conditions_ = { any.Conditions_.Select(c => Bind(c, table, codecOf)) } } },
        { Not: { } negated } => new() { Not = Bind(negated, table, codecOf) },
        _ => OperandsOf(condition) is [_, ..] operands ? BindComparison(condition, operands, table, codecOf) : condition,
    };

    Condition BindComparison(Condition condition, Operand[] operands, TableDefinition table, Func<AttributeValue, Codec?> codecOf)
    {
        var paths = operands.Select(operand => operand.Path).OfType<DocumentPath>().ToArray();
        var values = operands.Select(operand => operand.Value).OfType<AttributeValue>().ToArray();
        // A number is never equal to a string, unless the member that holds the string is a number too.
        Codec?[] codecs = [.. paths.Select(path => mapper.CodecAt(itemType, path)), .. values.Where(value => value.HasS).Select(codecOf)];
        var isOrdering = condition is { Between: not null } or { Comparison.Comparator: not (Comparator.Equal or Comparator.NotEqual) };
        if (isOrdering && Array.Find(codecs, TypeOrders.IsNamedEnum) is { } named)
            throw new ExpressionException($"{TypeOrders.TypeOf(named)!.Name} is stored by name, so it has no order; list its members with IN");
        var misspellings = from member in codecs.Take(paths.Length) from value in values select TypeOrders.CheckSpelling(member, value);
        if (misspellings.OfType<string>().FirstOrDefault() is { } misspelled) throw new ExpressionException(misspelled);
        var order = OrderOf(codecs, paths, table);
        var bound = new Condition(condition) { Order = table.Form == TableForm.Text ? ValueOrder.Bytes : order };
        if (table.Form == TableForm.Text && (values.Length == 0 || values.Any(value => value.HasS) || order == ValueOrder.Number)
            && Array.Find(codecs, codec => IsWrongAsText(codec, isOrdering)) is { } wrong)
            throw new MigrationRequiredException(name, $"would compare {TypeOrders.TypeOf(wrong)!.Name} values as text");
        if (bound.Order == ValueOrder.Instant)
        {
            foreach (var (given, operand) in operands.Zip(OperandsOf(bound)).Where(pair => pair.First.Value is not null))
                operand.Value = ToInstants(given.Value, codecOf);
        }

        if (bound.Between?.Operands_ is [_, { Value: { } lowest }, { Value: { } highest }] && bound.Order.Compare(lowest, highest) is not <= 0)
            throw new ExpressionException("The BETWEEN operator requires bounds of the same type, and the upper must not be less than the lower");
        return bound;
    }

    /// <summary>As in C#, a <see cref="DateTime"/> is compared with an instant as an instant. Without types, a key keeps its order.</summary>
    static ValueOrder OrderOf(Codec?[] codecs, DocumentPath[] paths, TableDefinition table)
    {
        var orders = codecs.Select(TypeOrders.Of).OfType<ValueOrder>().ToArray();
        if (orders.Length > 0) return orders.Contains(ValueOrder.Instant) ? ValueOrder.Instant : orders[0];
        return TableKeys.KeysOf(table).SelectMany(key => key.Partition.Concat(key.Sort))
            .FirstOrDefault(part => part.Order != ValueOrder.Bytes && paths.Any(path => path.Steps is [var only] && only.Name == part.Name))?.Order
            ?? ValueOrder.Ordinal;
    }

    /// <summary>Equal times can have different texts. The texts of the other types only sort wrongly.</summary>
    static bool IsWrongAsText(Codec? codec, bool isOrdering) => TypeOrders.Of(codec) switch
    {
        null => false,
        ValueOrder.DateTime or ValueOrder.Instant => true,
        _ => isOrdering && !TypeOrders.IsNumber(TypeOrders.TypeOf(codec)!),
    };

    static Operand[] OperandsOf(Condition condition) => condition.Comparison is { } comparison
        ? [comparison.Left, comparison.Right]
        : [.. (condition.Between ?? condition.OneOf ?? condition.Contains)?.Operands_ ?? []];

    /// <summary>Converts the local times that an update assigns to instants.</summary>
    ItemUpdate Adapt(ItemUpdate update, Func<AttributeValue, Codec?> codecOf)
    {
        foreach (var set in update.Sets.Where(set => IsInstant(set.Path))) ToInstants(set.Value, codecOf);
        foreach (var change in update.Adds.Concat(update.Deletes).Where(change => IsInstant(change.Path)))
            change.Value = ToInstants(change.Value, codecOf);
        return update;

        bool IsInstant(DocumentPath path) => TypeOrders.Of(mapper.CodecAt(itemType, path)) == ValueOrder.Instant;
    }

    static AttributeValue ToInstants(AttributeValue value, Func<AttributeValue, Codec?> codecOf) =>
        StoredTimes.ToInstants(value, TypeOrders.TypeOf(codecOf(value)));

    static void ToInstants(SetValue? value, Func<AttributeValue, Codec?> codecOf)
    {
        if (value is null) return;
        if (value.Constant is { } constant) value.Constant = ToInstants(constant, codecOf);
        ToInstants(value.IfNotExists?.Otherwise, codecOf);
        ToInstants(value.ListAppend?.Left, codecOf);
        ToInstants(value.ListAppend?.Right, codecOf);
    }
}
