namespace Market.Contracts;

public sealed record Invoice(string Customer, long Number, decimal Total, string State, Note? Note = null);
