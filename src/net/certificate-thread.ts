// The worker thread that generates one self-signed certificate and exits.
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { parentPort } from 'node:worker_threads';
import forge from 'node-forge';

const { publicKey, privateKey } = generateKeyPairSync('rsa', {
  modulusLength: 2048,
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});
const name = [{ name: 'commonName', value: 'Flotilla generated certificate' }];
const certificate = forge.pki.createCertificate();
certificate.publicKey = forge.pki.publicKeyFromPem(publicKey);
// The first byte keeps the serial number positive, which Go requires.
certificate.serialNumber = `01${randomBytes(16).toString('hex')}`;
// The certificate lasts as long as its process. RFC 5280 defines this end date for certificates that do not expire.
certificate.validity.notBefore = new Date('2000-01-01T00:00:00Z');
certificate.validity.notAfter = new Date('9999-12-31T23:59:59Z');
certificate.setSubject(name);
certificate.setIssuer(name);
certificate.sign(forge.pki.privateKeyFromPem(privateKey), forge.md.sha256.create());
parentPort?.postMessage({ cert: forge.pki.certificateToPem(certificate), key: privateKey }, []);
