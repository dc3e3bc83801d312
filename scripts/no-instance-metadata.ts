// When AWS's SDK finds no credentials, it asks the metadata address of the machine that it runs on. Tests, and what
// they start, ask only servers of their own.
process.env["AWS_EC2_METADATA_DISABLED"] = "true";
